import { dirname, join } from "node:path";
import { badRequest } from "../../base/input/checks.ts";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import { replaceFile } from "../../engine/storage/disk/replace-file.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { nameOf } from "../../net/listen.ts";
import type { SecurityFiles } from "../../security/access/tls-and-access-files.ts";
import { autoTls } from "../../security/certificates/auto-tls.ts";
import { tlsPolicy, type TlsPolicyOptions } from "../../security/certificates/tls-policy.ts";
import {
  checkExpiry,
  readTlsFiles,
  type TlsFiles,
  type TlsMaterial,
} from "../../security/certificates/tls-settings.ts";
import { type Listener, type ListenerOptions, listenersOf } from "../port/listeners.ts";

export interface EtcdTlsOptions extends ListenerOptions, TlsPolicyOptions {
  /** If true, errors name flags as `synod etcd` does: `--cert-file` instead of `--etcd-cert-file`. */
  readonly asEtcd?: boolean;
  readonly etcdCertFile?: string;
  readonly etcdKeyFile?: string;
  /** If no certificate and key files are given, the member makes a self-signed certificate. */
  readonly etcdAutoTls?: boolean;
  /** The lifetime of a self-signed certificate, in years. */
  readonly selfSignedCertValidity?: number;
  /** Clients need a certificate from a CA in this file. */
  readonly etcdTrustedCaFile?: string;
  /** If false, the common name in a client's certificate does not identify the client. */
  readonly etcdClientCertAuth?: boolean;
  /** Lists the client certificates that are revoked. */
  readonly etcdCrlFile?: string;
  /** A client certificate must be valid for one of these names, which are separated by commas. */
  readonly etcdAllowedHostnames?: string;
}

interface DataDir {
  readonly data: string;
  readonly fileSystem: FileSystem;
}

/** Validates the TLS options and files of the etcd port, and returns warnings. Throws `SYNOD_ERR_BAD_REQUEST`. */
export async function checkEtcdTls(options: EtcdTlsOptions & { readonly keyDir?: string }): Promise<string[]> {
  const { etcdCertFile: cert, etcdKeyFile: key, etcdTrustedCaFile: ca, etcdAutoTls: isAuto = false } = options;
  const listeners = listenersOf(options);
  const files = givenFiles(options);
  const needsTls = listeners.find(({ tls }) => tls === "always" || tls === "optional");
  const checksClients = Boolean(options.etcdClientCertAuth || options.etcdCrlFile || options.etcdAllowedHostnames);
  const prefix = options.asEtcd === true ? "--" : "--etcd-";
  const pair = `${prefix}cert-file and ${prefix}key-file`;
  tlsPolicy(options);
  if (files !== null) await readTlsFiles(files, null);
  else if ((cert ?? key ?? (isAuto ? undefined : ca)) !== undefined) throw badRequest(`TLS needs both ${pair}.`);
  else if (needsTls !== undefined && !isAuto && options.keyDir === undefined) throw lacksCertificate(needsTls, pair);
  if (checksClients && ca === undefined && listeners.some(({ tls }) => tls !== "never"))
    throw badRequest(`Client certificates can be checked only with a trusted CA: give ${prefix}trusted-ca-file.`);
  if (files === null && !isAuto && !checksClients) return [];
  return listeners
    .filter(({ tls, serves }) => serves !== "metrics" && (tls === "never" || tls === "optional"))
    .map(({ address }) => `Clients of ${nameOf(address)} need neither TLS nor a certificate, as its URL says.`);
}

/** The certificates of the etcd port: its own, or those of the key directory. */
export class EtcdTls {
  readonly #keyDir: SecurityFiles;
  /** The last valid contents of the port's own files. */
  #own: TlsMaterial | null = null;
  #stopReloading = (): void => {};

  constructor(keyDir: SecurityFiles) {
    this.#keyDir = keyDir;
  }

  /** Reads the port's own files, now and whenever they change. Throws `SYNOD_ERR_BAD_REQUEST`. */
  async load(options: EtcdTlsOptions & DataDir, onProblem: (error: Error) => void): Promise<void> {
    const files = givenFiles(options) ?? (options.etcdAutoTls === true ? await automaticFiles(options) : null);
    if (files === null) return;
    const read = async (): Promise<TlsMaterial> => (this.#own = await readTlsFiles(files, this.#own));
    await read();
    this.#stopReloading = reloadFiles(async () => checkExpiry(files, await read()), onProblem);
  }

  /** The certificate, key and CA for a listener. Null means no TLS, and `closed` that a needed file is missing. */
  of({ tls: mode }: Listener): TlsMaterial | "closed" | null {
    const { tls: shared, ca, lacksTls } = this.#keyDir;
    const tls = this.#own ?? shared;
    if (mode === "never") return null;
    if (mode !== "ifConfigured" || this.#own?.ca !== undefined) return tls ?? "closed";
    // Even if the etcd port has its own certificate, require the client certificates that the key directory asks for.
    if (lacksTls) return "closed";
    return tls === null ? null : { ...tls, ca: ca ?? undefined };
  }

  close(): void {
    this.#stopReloading();
  }
}

function lacksCertificate({ serves, address }: Listener, flags: string): Error {
  // etcd's error text for an https URL in `--listen-metrics-urls`, which only `synod etcd` has.
  const forMetrics = "A client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url";
  const name = nameOf(address);
  return badRequest(
    serves === "metrics"
      ? `${forMetrics} ${name}.`
      : `TLS on ${name} needs a certificate file and a key file: give ${flags}.`,
  );
}

function givenFiles(options: EtcdTlsOptions): TlsFiles | null {
  const { etcdCertFile: cert, etcdKeyFile: key, etcdTrustedCaFile: ca, etcdCrlFile: crl } = options;
  return cert === undefined || key === undefined ? null : { cert, key, ca, crl };
}

async function automaticFiles(options: EtcdTlsOptions & DataDir): Promise<TlsFiles> {
  const hosts = listenersOf(options).flatMap(({ address }) => ("host" in address ? address.host : []));
  const names = [...new Set(["localhost", "127.0.0.1", ...hosts])];
  const save = async (path: string, text: string): Promise<void> => {
    await options.fileSystem.makeDirectory(dirname(path));
    await replaceFile(options.fileSystem, path, (file) => file.write(Buffer.from(text), 0));
  };
  const pair = await autoTls(join(options.data, "fixtures", "client"), names, save, options.selfSignedCertValidity);
  return { ...pair, ca: options.etcdTrustedCaFile, crl: options.etcdCrlFile };
}
