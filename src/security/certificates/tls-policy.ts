import { getCiphers } from "node:tls";
import { badRequest } from "../../base/input/checks.ts";

/** The values of etcd's `--cipher-suites`, `--tls-min-version` and `--tls-max-version`. */
export interface TlsPolicyOptions {
  /** The standard names of the allowed cipher suites, separated by commas. */
  readonly cipherSuites?: string;
  /** `TLS1.2` or `TLS1.3`. */
  readonly tlsMinVersion?: string;
  readonly tlsMaxVersion?: string;
}

type Version = "TLSv1.2" | "TLSv1.3";

/** The allowed cipher suites and TLS versions, as options for `node:tls`. */
export interface TlsPolicy {
  readonly ciphers?: string;
  readonly minVersion?: Version;
  readonly maxVersion?: Version;
}

/** The cipher suites of TLS 1.3. As in Go, they stay enabled whatever `--cipher-suites` lists. */
const TLS13_SUITES = ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"];
/** RC4 and 3DES suites. Old configurations still list them, but OpenSSL lacks them, so they are never offered. */
const BROKEN_SUITE = /^TLS_(RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_(RC4_128|3DES_EDE_CBC)_SHA$/;

/** Translates etcd's TLS options for `node:tls`. Throws `SYNOD_ERR_BAD_REQUEST` if they are invalid. */
export function tlsPolicy({ cipherSuites, tlsMinVersion, tlsMaxVersion }: TlsPolicyOptions): TlsPolicy {
  const minVersion = versionOf(tlsMinVersion || "TLS1.2");
  const maxVersion = versionOf(tlsMaxVersion || "TLS1.3");
  if (minVersion > maxVersion)
    throw badRequest(`The min version (${tlsMinVersion}) is greater than max version (${tlsMaxVersion}).`);
  if (!cipherSuites) return { minVersion, maxVersion };
  if (minVersion === "TLSv1.3") throw badRequest("The cipher suites cannot be configured when only TLS1.3 is enabled.");
  const suites = cipherSuites
    .split(",")
    .map((name) => name.trim())
    .filter((name) => !TLS13_SUITES.includes(name) && !BROKEN_SUITE.test(name))
    .map(openSslName);
  if (suites.length > 0) return { minVersion, maxVersion, ciphers: [...TLS13_SUITES, ...suites].join(":") };
  if (maxVersion === "TLSv1.2") throw badRequest("None of the cipher suites is available for TLS1.2.");
  return { minVersion: "TLSv1.3", maxVersion };
}

function versionOf(text: string): Version {
  if (text === "TLS1.2") return "TLSv1.2";
  if (text === "TLS1.3") return "TLSv1.3";
  throw badRequest(`"${text}" is an unexpected TLS version. Use TLS1.2 or TLS1.3.`);
}

function openSslName(suite: string): string {
  const [, exchange = "", cipher = ""] = /^TLS_(?:RSA_|(ECDHE_RSA_|ECDHE_ECDSA_))WITH_(\w+)$/.exec(suite) ?? [];
  const short = cipher.replace("AES_", "AES").replace("_CBC", "").replace("POLY1305_SHA256", "POLY1305");
  const name = (exchange + short).replaceAll("_", "-");
  if (getCiphers().includes(name.toLowerCase())) return name;
  throw badRequest(
    `"${suite}" is an unexpected TLS cipher suite. Use names like TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256.`,
  );
}
