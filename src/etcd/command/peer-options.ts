import { badRequest } from "../../base/input/checks.ts";
import type { NodeOptions } from "../process/start-node.ts";
import { DEFAULT_PEER_URL } from "../defaults.ts";
import { defined, type Given } from "./given-options.ts";
import type { OptionName } from "./option-table.ts";
import { listenAddress } from "./urls.ts";

const DEFAULT_URLS = [DEFAULT_PEER_URL];

/** The first option of each pair would have no effect without the second. etcd ignores some of them in silence. */
const NEEDS: readonly (readonly [OptionName, OptionName])[] = [
  ["peer-cert-file", "peer-key-file"],
  ["peer-key-file", "peer-cert-file"],
  ["peer-client-cert-file", "peer-client-key-file"],
  ["peer-client-key-file", "peer-client-cert-file"],
  ["peer-client-cert-file", "peer-cert-file"],
  ["peer-trusted-ca-file", "peer-cert-file"],
  ["peer-client-cert-auth", "peer-trusted-ca-file"],
  ["peer-crl-file", "peer-trusted-ca-file"],
  ["peer-cert-allowed-cn", "peer-trusted-ca-file"],
  ["peer-cert-allowed-hostname", "peer-trusted-ca-file"],
];

/** The port for peers, and its TLS. */
export function peerOptions(given: Given): Partial<NodeOptions> {
  checkCombination(given);
  const peerTls = readPeerTls(given);
  const urls = given.list("listen-peer-urls") ?? DEFAULT_URLS;
  const unixPeers = urls.some((url) => url.startsWith("unix"));
  checkSchemes(given, peerTls !== undefined, unixPeers);
  const [listen, ...alsoListen] = new Set(urls.map(listenAddress));
  return defined({ listen, alsoListen, unixPeers, peerTls: peerTls && { ...peerTls, unixPeers } });
}

function checkCombination(given: Given): void {
  for (const [option, needed] of NEEDS)
    if (given.has(option) && !given.has(needed)) throw badRequest(`--${option} needs --${needed}.`);
  if (given.has("peer-cert-allowed-cn") && given.has("peer-cert-allowed-hostname"))
    throw badRequest("Give either --peer-cert-allowed-cn or --peer-cert-allowed-hostname, not both.");
  if (given.has("peer-auto-tls") && given.has("peer-cert-file"))
    given.warnings.push("The member uses --peer-cert-file, so --peer-auto-tls makes no certificate.");
}

function readPeerTls(given: Given): NodeOptions["peerTls"] {
  const own = pair(given.text("peer-cert-file"), given.text("peer-key-file"));
  if (own === undefined) return given.boolean("peer-auto-tls") === true ? {} : undefined;
  return defined({
    files: { ...own, ...defined({ ca: given.text("peer-trusted-ca-file"), crl: given.text("peer-crl-file") }) },
    clientFiles: pair(given.text("peer-client-cert-file"), given.text("peer-client-key-file")),
    allowed: defined({
      commonNames: given.list("peer-cert-allowed-cn"),
      hostnames: given.list("peer-cert-allowed-hostname"),
    }),
    anyAddress: given.boolean("peer-skip-client-san-verification"),
  });
}

function pair(cert: string | undefined, key: string | undefined): { cert: string; key: string } | undefined {
  return cert === undefined || key === undefined ? undefined : { cert, key };
}

/** Throws unless all peer URLs' schemes match the transport. With TLS, one plain URL would let anybody be a peer. */
function checkSchemes(given: Given, hasTls: boolean, isUnix: boolean): void {
  const lists = [
    ["listen-peer-urls", given.list("listen-peer-urls") ?? DEFAULT_URLS],
    ["initial-advertise-peer-urls", given.list("initial-advertise-peer-urls")],
    ["initial-cluster", given.list("initial-cluster")?.map((entry) => entry.slice(entry.indexOf("=") + 1))],
  ] as const;
  for (const [option, urls] of lists) {
    if (urls?.some((url) => url.startsWith(isUnix ? "http" : "unix")))
      throw badRequest(`Either all peer URLs are Unix sockets, or none. Check --${option}.`);
    const odd = urls?.find((url) => (hasTls ? /^(http|unix):/ : /^(http|unix)s:/).test(url));
    if (odd === undefined) continue;
    throw badRequest(
      hasTls
        ? `With TLS for peers, all peer URLs must use ${isUnix ? "unixs" : "https"}, but --${option} has ${odd}.`
        : `--${option} has ${odd}, which needs --peer-cert-file or --peer-auto-tls.`,
    );
  }
}
