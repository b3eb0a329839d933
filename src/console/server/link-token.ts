import { randomBytes, timingSafeEqual } from "node:crypto";
import type { FastifyReply, FastifyRequest } from "fastify";
import { SynodError } from "../../base/errors/synod-error.ts";

const BYTES = 24;
const NO_TOKEN = "Open the full link that the command printed, with its token.";

/**
 * Requires the token from the printed link, because every user of this machine can reach its ports.
 *
 * A browser that opens the link gets a cookie, and is redirected to the same page without the token in its address. So
 * the token is neither in the browser history nor in a link that somebody copies, and no script can read it.
 */
export class LinkToken {
  readonly #token = randomBytes(BYTES).toString("base64url");
  /** The cookie's value. It differs from the token, so another local server that gets it cannot rebuild the link. */
  readonly #cookie = randomBytes(BYTES).toString("base64url");

  /** The link to print for the server at this address. */
  linkTo(url: string): string {
    return `${url}/?token=${this.#token}`;
  }

  /** A link for a page whose script takes the token from the fragment, and sends it in a header. */
  scriptLinkTo(url: string): string {
    return `${url}#token=${this.#token}`;
  }

  /**
   * Throws unless the `Authorization` header has the token. The cookie is not enough, because a browser also sends it
   * to the servers of other users on this machine.
   */
  requireInHeader({ headers }: FastifyRequest): void {
    if (!this.#isToken(headers.authorization?.replace(/^Bearer /, "")))
      throw new SynodError("SYNOD_ERR_UNAUTHENTICATED", NO_TOKEN);
  }

  /**
   * Throws `SYNOD_ERR_UNAUTHENTICATED` unless the request has the token or the cookie. If the token is in the URL, sets
   * the cookie and redirects to the URL without it. A redirect to `/` also carries the console's token, `passedOn`,
   * which the cookie alone never reveals.
   */
  check(request: FastifyRequest, reply: FastifyReply, passedOn: LinkToken): FastifyReply | undefined {
    const { headers, method, socket, url } = request;
    // Put the port in the cookie's name: browsers share cookies across ports, and several clusters can run here.
    const cookie = `synod-${socket.localPort}=`;
    const kept = headers.cookie?.split("; ").find((one) => one.startsWith(cookie));
    const isKnown =
      this.#isToken(kept?.slice(cookie.length), this.#cookie) ||
      this.#isToken(headers.authorization?.replace(/^Bearer /, ""));
    const address = new URL(url, "http://localhost");
    const inLink = method === "GET" ? address.searchParams.get("token") : null;
    if (!isKnown && !this.#isToken(inLink ?? undefined)) throw new SynodError("SYNOD_ERR_UNAUTHENTICATED", NO_TOKEN);
    // Redirect even if the browser already has the cookie, or the token would stay in the address bar.
    if (inLink === null) return undefined;
    address.searchParams.delete("token");
    // Use `SameSite=Lax`, not `Strict`, because the user may open the link from a terminal that is itself a web page.
    void reply.header("set-cookie", `${cookie}${this.#cookie}; Path=/; HttpOnly; SameSite=Lax`);
    // Collapse leading slashes, because a browser would take a redirect to `//name` to another host.
    const path = address.pathname.replace(/^\/+/, "/") + address.search;
    return reply.redirect(path === "/" && this.#isToken(inLink) ? passedOn.scriptLinkTo(path) : path, 303);
  }

  #isToken(given = "", secret = this.#token): boolean {
    const [a, b] = [Buffer.from(given), Buffer.from(secret)];
    return a.length === b.length && timingSafeEqual(a, b);
  }
}

/** Builds an authenticated request for `path` from a printed link, for use by programs. */
export function requestTo(link: string, path: string): { url: URL; headers: Record<string, string> } {
  const [, token = ""] = /[?#]token=([\w-]+)/.exec(link) ?? [];
  return { url: new URL(path, link), headers: { authorization: `Bearer ${token}` } };
}
