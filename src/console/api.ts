import { useEffect, useRef, useState } from "preact/hooks";
import { type Query, queryText } from "./address.ts";
import type { Answers } from "./answers.ts";

const TOKEN = "synod-console-token";
/** The shortest pause between two reads of a view. A slow read makes it longer. */
const REFRESH_MS = 1_000;
/** The longest pause between two reads of a view, so that the view recovers soon after a timeout. */
const LONGEST_PAUSE_MS = 5_000;

/** The server answered 401 or 403. Unlike other errors, this one also removes the last answer from the screen. */
class Denied extends Error {}

export interface Polled<T> {
  /** The last answer. It stays when a later request fails. */
  readonly data?: T | undefined;
  readonly error?: string;
}

/** Moves the access token from the URL to browser storage, which unlike a cookie is private to this port. */
export function keepToken(): void {
  const [, token] = /^#token=([\w-]+)$/.exec(location.hash) ?? [];
  if (token === undefined) return;
  sessionStorage.setItem(TOKEN, token);
  history.replaceState(null, "", "#/members");
}

export async function ask<Name extends keyof Answers>(
  name: Name,
  query: Query,
  signal: AbortSignal,
): Promise<Answers[Name]> {
  const token = sessionStorage.getItem(TOKEN) ?? localStorage.getItem(TOKEN) ?? "";
  // Send no cookies: a page on another local port can set so many that the server refuses the request.
  const options = { headers: { authorization: `Bearer ${token}` }, credentials: "omit", signal } as const;
  const response = await fetch(`/console/api/${name}${queryText(query)}`, options).catch(() => {
    throw new Error("The command that serves this console does not answer. Start it again, and open its new link.");
  });
  // Share the token with other tabs only once it works, because any web site can open a link with a wrong one.
  if (response.ok) localStorage.setItem(TOKEN, token);
  const body = await response.json();
  if (response.ok) return body;
  throw [401, 403].includes(response.status) ? new Denied(body.message) : new Error(body.message);
}

/** Repeats `read` while the tab is visible, or with `once` until it succeeds. A new `subject` starts over at once. */
export function usePoll<T>(
  subject: string,
  read: (signal: AbortSignal) => Promise<T>,
  once = false,
): Polled<T> & { readonly isCurrent: boolean } {
  const [state, setState] = useState<Polled<T> & { readonly subject?: string }>({});
  const latest = useRef(read);
  latest.current = read;
  useEffect(() => {
    const stop = new AbortController();
    const { signal } = stop;
    const poll = async (): Promise<void> => {
      const startMs = performance.now();
      try {
        if (!document.hidden) {
          const data = await latest.current(signal);
          if (!signal.aborted) setState({ subject, data });
          if (once) return;
        }
      } catch (error) {
        if (signal.aborted) return;
        setState((old) => ({
          subject,
          error: (error as Error).message,
          data: old.subject === subject && !(error instanceof Denied) ? old.data : undefined,
        }));
      }
      const pauseMs = Math.min(LONGEST_PAUSE_MS, Math.max(REFRESH_MS, 4 * (performance.now() - startMs)));
      setTimeout(() => signal.aborted || poll(), pauseMs);
    };
    void poll();
    return () => stop.abort();
  }, [subject]);
  return { ...state, isCurrent: state.subject === subject };
}

/** Polls `/console/api/NAME`. After `query` changes, the result is empty until the new answer arrives. */
export function useAnswer<Name extends keyof Answers>(
  name: Name,
  query: Query = {},
  once = false,
): Polled<Answers[Name]> {
  const polled = usePoll(name + queryText(query), (signal) => ask(name, query, signal), once);
  return polled.isCurrent ? polled : {};
}
