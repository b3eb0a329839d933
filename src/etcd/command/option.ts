import type { Kind } from "./go-values.ts";

/** What `synod etcd` does with one option of etcd. */
export interface EtcdOption {
  readonly kind: Kind;
  readonly treatment: "honoured" | "needless" | "refused";
  /**
   * The text for startup messages and the reference page: the option's effect, or why it has none, or why it is
   * refused.
   */
  readonly text: string;
  /** Values with which even a refused option is accepted, such as "false". The empty text always is. */
  readonly harmless: readonly string[];
}

export function honoured(kind: Kind, text: string): EtcdOption {
  return { kind, treatment: "honoured", text, harmless: [] };
}

/** An option that synod ignores, with one log line. Never use this for an option that protects a port. */
export function needless(kind: Kind, text: string): EtcdOption {
  return { kind, treatment: "needless", text, harmless: [] };
}

/** An option that prevents the start, unless its value is in `harmless`. By default, a boolean may be false. */
export function refused(kind: Kind, text: string, harmless = kind === "boolean" ? ["false"] : []): EtcdOption {
  return { kind, treatment: "refused", text, harmless };
}

/** Whether a name, known or not, is about who may connect, log in or listen in. */
export function isAboutSecurity(name: string): boolean {
  return /cert|key|tls|ca.file|crl|cipher|auth|password|bcrypt|cors|whitelist|allowed|secur|verif/.test(name);
}
