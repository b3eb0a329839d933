import { badRequest } from "../../base/input/checks.ts";
import type { Discovery } from "../process/discover-peers.ts";
import { credentialsOf } from "../import/etcd-credentials.ts";
import type { Given } from "./given.ts";
import type { DiscoveryService } from "./service-discovery.ts";

/** etcd's defaults. */
const DIAL_MS = 2_000;
const REQUEST_MS = 5_000;
/** The bound of a flag. Timers cannot wait for any length of time. */
const MAX_TIMEOUT_MS = 3_600_000;

/** How the member finds the other founders, if it has no list of them. */
export function readDiscovery(given: Given, name: string, peerUrls: readonly string[]): Discovery | undefined {
  const sources = (["initial-cluster", "discovery-srv", "discovery-endpoints"] as const).filter((one) =>
    given.has(one),
  );
  if (sources.length > 1) throw badRequest(`Give only one of --${sources.join(" and --")}.`);
  given.checkNeeds([
    ["discovery-token", "discovery-endpoints"],
    ["discovery-endpoints", "discovery-token"],
    ["discovery-cert", "discovery-key"],
    ["discovery-key", "discovery-cert"],
    ["discovery-password", "discovery-user"],
    ["discovery-srv-name", "discovery-srv"],
  ]);
  if (given.has("discovery-srv")) {
    const label = ["_etcd-server", peerUrls[0]?.startsWith("https:") && "ssl", given.text("discovery-srv-name")];
    const service = `${label.filter(Boolean).join("-")}._tcp.${given.text("discovery-srv")}`;
    return async (attempt) => (await import("./dns-discovery.ts")).askDns(service, name, attempt);
  }
  if (!given.has("discovery-endpoints")) return undefined;
  const service = readService(given);
  const own = peerUrls.map((url) => `${name}=${url}`).join();
  return async (attempt) => (await import("./service-discovery.ts")).askService(service, own, attempt);
}

function readService(given: Given): DiscoveryService {
  const flags = {
    cacert: given.text("discovery-cacert"),
    cert: given.text("discovery-cert"),
    key: given.text("discovery-key"),
    user: given.text("discovery-user"),
    password: given.text("discovery-password"),
  };
  const { tls, user } = credentialsOf(flags, "--discovery-");
  const trustsAll = given.has("discovery-insecure-skip-tls-verify");
  const wantsTls = Object.keys(tls).length > 0 || trustsAll || given.boolean("discovery-insecure-transport") === false;
  const dialMs = given.number("discovery-dial-timeout") ?? DIAL_MS;
  const timeoutMs = Math.ceil(dialMs + (given.number("discovery-request-timeout") ?? REQUEST_MS));
  if (timeoutMs < 1 || timeoutMs > MAX_TIMEOUT_MS)
    throw badRequest("The timeouts of discovery must add up to between 1 ms and one hour.");
  return {
    urls: given.list("discovery-endpoints")?.map((endpoint) => urlOf(endpoint, wantsTls)) ?? [],
    token: given.text("discovery-token") ?? "",
    tls: { ...tls, rejectUnauthorized: !trustsAll },
    user,
    timeoutMs,
  };
}

function urlOf(endpoint: string, wantsTls: boolean): string {
  const url = endpoint.includes("://") ? endpoint : `${wantsTls ? "https" : "http"}://${endpoint}`;
  if (!/^https?:/.test(url) || !URL.canParse(url))
    throw badRequest(`--discovery-endpoints needs URLs such as http://10.0.0.1:2379, not ${JSON.stringify(endpoint)}.`);
  if (wantsTls && url.startsWith("http:"))
    throw badRequest(`With TLS for discovery, --discovery-endpoints must use https, but it has ${url}.`);
  return url;
}
