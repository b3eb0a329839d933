import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { FastifyReply, FastifyRequest } from "fastify";
import { SynodError } from "../../base/errors/synod-error.ts";
import { PACKAGE_ROOT } from "../../base/system/package-root.ts";
import type { Route } from "./routes.ts";

/** The page that teaches Paxos, and the slides of the talk about it. */
export type PageFile = "page.html" | "talk.html";

/**
 * The web page's headers. They let it talk only to this server. Only pages of the same origin may show it in a frame,
 * as the talk's presenter window does.
 */
const HEADERS = {
  "content-type": "text/html; charset=utf-8",
  "content-encoding": "gzip",
  "cache-control": "no-cache",
  "content-security-policy":
    "default-src 'none'; script-src 'unsafe-inline' blob:; style-src 'unsafe-inline'; img-src data:; font-src data:; frame-src 'self'; connect-src 'self'; frame-ancestors 'self'",
  "x-content-type-options": "nosniff",
};

const pages = new Map<PageFile, Buffer>();

/** Throws `SYNOD_ERR_NO_ROUTE` if the file was not built. */
export function readBuiltFile(file: PageFile | "console.html"): Buffer {
  try {
    return readFileSync(join(PACKAGE_ROOT, "dist", file));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new SynodError(
      "SYNOD_ERR_NO_ROUTE",
      "The page was not built. `npm run build` in a clone builds it. synod-replica has no page.",
    );
  }
}

/** Returns a handler that sends the file. It throws `SYNOD_ERR_NO_ROUTE` if the file was not built. */
export function sendPage(file: PageFile): (request: FastifyRequest, reply: FastifyReply) => FastifyReply {
  return (_request, reply) => {
    const page = pages.getOrInsertComputed(file, () => gzipSync(readBuiltFile(file)));
    return reply.headers(HEADERS).send(page);
  };
}

/** The page contains no cluster data, so it needs no authorization. */
export const PAGE_ROUTE: Route = {
  id: "getPage",
  summary: "Open the page that teaches Paxos",
  method: "GET",
  path: "/",
  access: "public",
  head: true,
  responds: { 200: { description: "The page, compressed with gzip.", content: { "text/html": {} } } },
  handler: (_input, request, reply) => sendPage("page.html")(request, reply),
};
