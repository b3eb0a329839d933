import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { pino } from "pino";
import { parseListen } from "../net/host-port.ts";
import { clusterDomainIn, readSearchDomains } from "../net/resolver-files.ts";
import { Controller } from "./controller.ts";
import { connectionFromEnvironment } from "./kube/kube-config.ts";
import { plan } from "./plan/plan.ts";

export interface StartOptions {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  /** host:port */
  readonly listen: string;
  readonly leaseName: string;
  readonly leaseNamespace?: string;
  readonly allow?: readonly string[];
  readonly metricsNamespace?: readonly string[];
  readonly identity?: string;
  readonly logLevel: string;
}

/**
 * Starts a controller with the API server connection from the environment. Throws `SYNOD_ERR_BAD_REQUEST` if there is
 * none.
 */
export async function startController(options: StartOptions): Promise<Controller> {
  const { config, namespace: own } = await connectionFromEnvironment();
  // Add a random suffix to the Lease identity, because a restarted container keeps its host name.
  const identity = options.identity ?? `${hostname()}_${randomBytes(4).toString("hex")}`;
  const controller = new Controller({
    config,
    identity,
    plan,
    namespace: options.allNamespaces === true ? undefined : (options.namespace ?? own),
    lease: { namespace: options.leaseNamespace ?? own, name: options.leaseName },
    installation: { namespace: own, allow: options.allow ?? [], metricsNamespaces: options.metricsNamespace ?? [] },
    listen: parseListen(options.listen),
    clusterDomain: clusterDomainIn(readSearchDomains()),
    log: pino({ name: "synod", level: options.logLevel, base: { controller: identity } }),
  });
  await controller.start();
  return controller;
}
