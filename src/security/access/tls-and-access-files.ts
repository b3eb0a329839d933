import { type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { systemClock } from "../../base/system/system-clock.ts";
import { atMost } from "../../base/time/clock.ts";
import { type CertifiedKey, isIntactBundle, splitPem } from "../certificates/pem.ts";
import {
  ACCEPT_ALL,
  ACCESS_FILE,
  type AccessFile,
  type AccessRule,
  CA_FILE,
  parseAccessFile,
  type Secured,
  TLS_FILE,
  unknownTokenIn,
} from "./access-file.ts";
import { LastGoodFile } from "./last-good-file.ts";
import type { SecurityStatus } from "./security-status.ts";

/** A certificate's validity period, in milliseconds since 1970. */
export interface Validity {
  readonly startMs: number;
  readonly expiresMs: number;
}

type Certificate = Validity & { readonly pair: CertifiedKey };

/** The record in the data directory that its data is secured. `SavedDocument` implements it. */
interface SecuredRecord {
  readonly value: Secured | null;
  readonly problem: string | null;
  save(value?: Secured | null): Promise<void>;
}

/**
 * The fallback if `access.json` exists or is required, but no valid version of it has been read. It admits only the
 * cluster key.
 */
export const CLOSED: AccessFile = { clients: "Require", rules: [] };
const WAS_SECURED = `This member's data is secured, but it has no usable ${ACCESS_FILE}, so only the cluster key has access. Give \`synod node\` a --key-dir with the cluster's ${ACCESS_FILE} and ${TLS_FILE}. To open the data to everybody instead, write ${ACCEPT_ALL} into that ${ACCESS_FILE}.`;
/** How long new rules wait for their record in the data directory. A disk that hangs must not delay a revocation. */
const RECORD_MS = 1_000;
/** The size limit of `access.json` and `ca.crt`, which is that of a Kubernetes Secret. */
const MAX_BYTES = 1024 * 1024;
/** The size limit of `tls.pem`. Peers get its certificates too, and OpenSSL refuses a chain of over 100 KiB. */
const MAX_TLS_BYTES = 64 * 1024;
const CURVES: readonly unknown[] = ["prime256v1", "secp384r1", "secp521r1"];

/** The files in a key directory that secure client access: `access.json`, `tls.pem` and `ca.crt`. */
export class SecurityFiles {
  readonly #directory: string | undefined;
  readonly #secure: boolean;
  readonly #access = new LastGoodFile(ACCESS_FILE, MAX_BYTES, async (text) => {
    const file = parseAccessFile(text);
    await atMost(systemClock, RECORD_MS, this.#saveRecord(file));
    return { file, warning: unknownTokenIn(file) };
  });
  readonly #tls: LastGoodFile<Certificate> = new LastGoodFile(TLS_FILE, MAX_TLS_BYTES, (text) => this.#parseTls(text));
  readonly #ca = new LastGoodFile(CA_FILE, MAX_BYTES, parseCa);
  readonly #listeners = new Set<() => void>();
  #record: SecuredRecord | null = null;
  /** The value of `#record`, which says that the data is secured, when the member started. */
  #remembered: Secured | null = null;

  private constructor(directory: string | undefined, secure: boolean) {
    this.#directory = directory;
    this.#secure = secure;
  }

  /**
   * If `access.json` is broken, or is missing although `secure` is set, only clients with the cluster key are admitted.
   */
  static async read(directory: string | undefined, secure = false): Promise<SecurityFiles> {
    const files = new SecurityFiles(directory, secure);
    await files.refresh();
    return files;
  }

  /**
   * Keeps data that was secured closed while there is no usable `access.json`, and keeps `record` up to date from now
   * on. Call this before the member listens.
   */
  async remember(record: SecuredRecord): Promise<void> {
    this.#record = record;
    this.#remembered = record.value;
    if (this.#access.value !== null) await this.#saveRecord(this.#access.value.file);
    else if (this.#secure) await record.save(record.value ?? {});
  }

  async #saveRecord({ clients, rules }: AccessFile): Promise<void> {
    await this.#record?.save(clients === "Require" ? { rules } : null);
  }

  /** Null if the member does not require clients to authenticate. */
  get access(): AccessFile | null {
    const isSecured = this.#secure || this.#remembered !== null || this.#access.isUnusable;
    return this.#access.value?.file ?? (isSecured ? CLOSED : null);
  }

  /**
   * The rules in force, or else the remembered ones. Undefined if the data is open and has none, so that it is open
   * after a restore too. `unknown` if `access.json` is lost, and no rules are remembered.
   */
  get rulesForBackups(): readonly AccessRule[] | "unknown" | undefined {
    const { access } = this;
    if (access === CLOSED) return this.#remembered?.rules ?? (this.whyClosed === null ? [] : "unknown");
    return access?.clients === "Accept" && access.rules.length === 0 ? undefined : access?.rules;
  }

  /**
   * Why only holders of the cluster key have access. Null if other clients have access too, or if the restriction is
   * intended, as in an embedded member.
   */
  get whyClosed(): string | null {
    if (this.access !== CLOSED || (this.#secure && this.#directory === undefined)) return null;
    return this.#secure || this.#remembered === null
      ? `${ACCESS_FILE} is ${this.#access.existed ? "unusable" : "missing"}, so only the cluster key has access.`
      : WAS_SECURED;
  }

  get tls(): CertifiedKey | null {
    return this.#tls.value?.pair ?? null;
  }

  get validity(): Validity | null {
    return this.#tls.value;
  }

  get ca(): string | null {
    return this.#ca.value;
  }

  /** Whether the directory asks for TLS or for client certificates, but has no good file to provide that. */
  get lacksTls(): boolean {
    return this.#tls.isUnusable || this.#ca.isUnusable || (this.#ca.existed && this.tls === null);
  }

  /** Calls `listener` whenever the files in use change. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Reads the files again. */
  async refresh(): Promise<void> {
    if (this.#directory === undefined) return;
    // Load the rules last, because new rules may require clients to use TLS.
    for (const file of [this.#ca, this.#tls, this.#access]) {
      if (await file.refresh(this.#directory)) for (const listener of this.#listeners) listener();
    }
    // Forget a deleted `access.json` only if it did not protect the data; otherwise its rules stay in force. A file
    // with `Accept` still protects data if it has rules for client certificates.
    const { clients, rules = [] } = this.access ?? {};
    if (this.#access.isMissing && clients === "Accept" && !rules.some((rule) => "commonName" in rule)) {
      this.#access.forget();
      this.#remembered = null;
      for (const listener of this.#listeners) listener();
    }
    if (this.#record?.problem) void this.#record.save();
  }

  status(): Omit<SecurityStatus, "clients" | "lastPlainRequestMs"> {
    const access = this.#access.problem ?? this.#access.value?.warning ?? this.whyClosed;
    const problems = [access, this.#tls.problem ?? this.#tlsProblem(), this.#ca.problem, this.#record?.problem ?? null];
    return {
      access: this.#access.fingerprint,
      tls: this.#tls.fingerprint,
      ca: this.#ca.fingerprint,
      certificateExpiresMs: this.validity?.expiresMs ?? null,
      problems: problems.filter((problem) => problem !== null),
    };
  }

  #tlsProblem(): string | null {
    if (this.validity !== null) return validityProblem(this.validity);
    const isNeeded = this.#directory !== undefined && (this.access?.clients === "Require" || this.#ca.existed);
    return isNeeded ? `${TLS_FILE} is missing.` : null;
  }

  /**
   * Parses `tls.pem`. An expired certificate never replaces one in use, but is accepted if there is no other, because
   * clients can then report what is wrong.
   */
  #parseTls(text: string): Certificate {
    const certificate = parseCertificate(text);
    const problem = validityProblem(certificate);
    if (problem !== null && this.#tls.value !== null) throw new Error(problem);
    return certificate;
  }
}

function parseCertificate(text: string): Certificate {
  const pair = splitPem(text);
  if (pair === null) throw new Error(`${TLS_FILE} must contain a private key and the certificate for that key.`);
  if (!isIntactBundle(text)) throw new Error(`${TLS_FILE} contains a corrupt certificate.`);
  const { publicKey, validFromDate, validToDate } = new X509Certificate(pair.cert);
  if (!worksWithTls13(publicKey))
    throw new Error(`The key in ${TLS_FILE} must be RSA with 2,048 bits or more, P-256, P-384, P-521 or Ed25519.`);
  try {
    createSecureContext(pair);
  } catch (cause) {
    throw new Error(`OpenSSL refuses ${TLS_FILE} (${(cause as Error).message}).`, { cause });
  }
  return { pair, startMs: validFromDate.getTime(), expiresMs: validToDate.getTime() };
}

/**
 * Whether TLS 1.3 can use this key. OpenSSL loads other key types too, but then fails every handshake, which would
 * break the links between members.
 */
function worksWithTls13({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): boolean {
  if (type === "rsa") return (details?.modulusLength ?? 0) >= 2048;
  return type === "ed25519" || CURVES.includes(details?.namedCurve);
}

function validityProblem({ startMs, expiresMs }: Validity): string | null {
  if (startMs > Date.now())
    return `The certificate in ${TLS_FILE} is not valid before ${new Date(startMs).toJSON()}. Check the clocks.`;
  return expiresMs > Date.now() ? null : `The certificate in ${TLS_FILE} expired at ${new Date(expiresMs).toJSON()}.`;
}

function parseCa(text: string): string {
  if (!isIntactBundle(text)) throw new Error(`${CA_FILE} contains no certificate, or a corrupt one.`);
  return text;
}
