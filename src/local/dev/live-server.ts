import Fastify, { type FastifyInstance } from "fastify";
import { NO_SCHEMAS } from "../../server/http/disable-fastify-schemas.ts";
import { HostNames } from "../../server/http/host-names.ts";
import { refuseUnrouted, sendError, toSynodError } from "../../server/http/http-errors.ts";
import { isCrossOrigin } from "../../server/http/request-fields.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { LIMITS } from "../../base/limits.ts";
import { createCountedServer } from "../../net/memory-accounting/http-server.ts";
import { MemoryAccounting, SMALL_SERVER_BYTES } from "../../net/memory-accounting/accounting.ts";
import { addConsoleRoutes, type ConsoleOptions } from "../../console/server/routes.ts";
import { LinkToken } from "../../console/server/link-token.ts";
import { LivePage, type LivePageOptions } from "./live-page.ts";
import type { LiveNodes } from "../local-node.ts";

/** The HTTP keep-alive timeout. It exceeds that of clients, so no connection is closed just as a request arrives. */
const KEEP_ALIVE_MS = 72_000;

export interface LiveServerOptions extends LivePageOptions, ConsoleOptions {
  /** Adds the routes through which the page controls the nodes. */
  addRoutes(app: FastifyInstance): void;
}

export interface LiveServer {
  /** The address to print, with the token that requests need. It also leads to the console. */
  readonly link: string;
  /** The console's address. Its token reads keys, and cannot control the nodes. */
  readonly consoleLink: string;
  close(): Promise<void>;
}

/**
 * Serves the page and the console on a free loopback port. Each needs the token from its own link. No other web page
 * can use them.
 */
export async function serveLive(nodes: LiveNodes, options: LiveServerOptions): Promise<LiveServer> {
  const app = Fastify({
    ...NO_SCHEMAS,
    forceCloseConnections: true,
    serverFactory: (handler) =>
      createCountedServer(
        new MemoryAccounting(SMALL_SERVER_BYTES),
        { keepAliveTimeout: KEEP_ALIVE_MS, maxHeaderSize: LIMITS.headBytes.value },
        handler,
      ),
  });
  app.setErrorHandler((error, _request, reply) => {
    sendError(reply, toSynodError(error) ?? new SynodError("SYNOD_ERR_INTERNAL", String(error)));
  });
  const names = new HostNames({ allowed: [], searchDomains: [], members: () => [] });
  const [token, consoleToken] = [new LinkToken(), new LinkToken()];
  app.addHook("onRequest", async ({ headers }) => {
    if (isCrossOrigin(headers) || !names.allows(headers.host))
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", "Web pages cannot use the manager.");
  });
  const page = new LivePage(nodes, options);
  await app.register(async (scope) => {
    scope.addHook("onRequest", async (request, reply) => token.check(request, reply, consoleToken));
    scope.setNotFoundHandler(refuseUnrouted);
    options.addRoutes(scope);
    page.addRoutes(scope);
  });
  await app.register(async (scope) => addConsoleRoutes(scope, () => nodes.list(), consoleToken, options));
  const url = await app.listen({ host: "127.0.0.1", port: 0 });
  return {
    link: token.linkTo(url),
    consoleLink: consoleToken.scriptLinkTo(`${url}/console`),
    close: async () => {
      await page.close();
      await app.close();
    },
  };
}
