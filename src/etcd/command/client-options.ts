import { badRequest } from "../../base/input/checks.ts";
import type { NodeOptions } from "../process/start-node.ts";
import { DEFAULT_CLIENT_URL } from "../defaults.ts";
import { defined, type Given } from "./given-options.ts";
import type { OptionName } from "./option-table.ts";

/** The limit for `--self-signed-cert-validity`, because a certificate's dates cannot go beyond the year 9999. */
const MAX_VALIDITY_YEARS = 1_000;

/** The ports for clients. */
export function clientOptions(given: Given): Partial<NodeOptions> {
  const maxStreams = given.number("max-concurrent-streams") ?? 0;
  if (maxStreams < 0) throw badRequest("--max-concurrent-streams must not be negative.");
  return defined({
    etcdListen: urls(given, "listen-client-urls") ?? DEFAULT_CLIENT_URL,
    etcdListenHttp: urls(given, "listen-client-http-urls"),
    etcdListenMetrics: urls(given, "listen-metrics-urls"),
    etcdAdvertise: urls(given, "advertise-client-urls"),
    etcdGateway: given.boolean("enable-grpc-gateway"),
    etcdCors: given.text("cors"),
    etcdHostWhitelist: given.text("host-whitelist"),
    etcdMaxStreams: maxStreams || undefined,
    ...tlsOptions(given),
  });
}

function tlsOptions(given: Given): Partial<NodeOptions> {
  const years = given.number("self-signed-cert-validity");
  if (years !== undefined && (years < 1 || years > MAX_VALIDITY_YEARS))
    throw badRequest(`--self-signed-cert-validity must be from 1 to ${MAX_VALIDITY_YEARS} years.`);
  return defined({
    etcdCertFile: given.text("cert-file"),
    etcdKeyFile: given.text("key-file"),
    etcdAutoTls: given.boolean("auto-tls"),
    etcdTrustedCaFile: given.text("trusted-ca-file"),
    etcdClientCertAuth: given.boolean("client-cert-auth") ?? false,
    etcdCrlFile: given.text("client-crl-file"),
    etcdAllowedHostnames: given.text("client-cert-allowed-hostname"),
    selfSignedCertValidity: years,
    cipherSuites: given.text("cipher-suites"),
    tlsMinVersion: given.text("tls-min-version"),
    tlsMaxVersion: given.text("tls-max-version"),
  });
}

function urls(given: Given, option: OptionName): string | undefined {
  const wrong = given.list(option)?.find((url) => !/^(https?:\/\/[^/]*:\d+|unixs?:\/\/.+)$/.test(url));
  if (wrong === undefined) return given.list(option)?.join();
  throw badRequest(
    `--${option} needs URLs such as ${DEFAULT_CLIENT_URL} or unix://PATH, not ${JSON.stringify(wrong)}.`,
  );
}
