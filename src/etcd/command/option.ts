import type { Kind } from "./go-values.ts";

/** What `synod etcd` does with one option of etcd. */
export interface EtcdOption {
  readonly kind: Kind;
  readonly treatment: "honoured" | "needless" | "refused";
  /** Its effect, or why it has none, or why it is refused. */
  readonly text: string;
  /** Values that ask for nothing, so that even a refused option passes with them. The empty text always does. */
  readonly harmless: readonly string[];
}

export function honoured(kind: Kind, text: string): EtcdOption {
  return { kind, treatment: "honoured", text, harmless: [] };
}

/** The member starts, and logs one line. An option that protects a port is never needless. */
export function needless(kind: Kind, text: string): EtcdOption {
  return { kind, treatment: "needless", text, harmless: [] };
}

/** The member does not start. A switch passes while it is off, unless `harmless` says otherwise. */
export function refused(kind: Kind, text: string, harmless = kind === "boolean" ? ["false"] : []): EtcdOption {
  return { kind, treatment: "refused", text, harmless };
}

/** Whether a name, known or not, is about who may connect, log in or listen in. */
export function isAboutSecurity(name: string): boolean {
  return /cert|key|tls|ca.file|crl|cipher|auth|password|bcrypt|cors|whitelist|allowed|secur|verif/.test(name);
}
