import type { SynodError } from "../base/errors/synod-error.ts";
import type { Cancel } from "../base/time/clock.ts";
import { backgroundClock, soon } from "../base/system/system-clock.ts";

/** The events of a client, and what their listeners get. */
export interface ClientEvents {
  /** The client has connected to a member. If its last one still answered, no `disconnected` comes first. */
  connected: { readonly endpoint: string };
  /** The client has lost its member, or its first attempt has failed. It is not repeated until `connected`. */
  disconnected: SynodError;
  /**
   * Another cluster has taken the place of the client's, for example after a restore. Forget all revisions that you
   * have kept. The client has ended its locks, watches and open writes, and sends new calls to the other cluster.
   */
  clusterChanged: { readonly from: string; readonly to: string };
  /**
   * Trouble that fails no call: a long outage, a lost leadership, or a wrong value in a mirror. Without a listener, the
   * client prints it as a process warning.
   */
  warning: SynodError;
}

/** A warning that repeats is printed once in this time. */
const QUIET_MS = 60_000;
const MAX_PRINTED = 20;

/** Delivers a client's events. */
export class Events {
  readonly #listeners: { readonly [Name in keyof ClientEvents]: Set<(event: ClientEvents[Name]) => void> } = {
    connected: new Set(),
    disconnected: new Set(),
    clusterChanged: new Set(),
    warning: new Set(),
  };
  readonly #printed = new Set<string>();

  on<Name extends keyof ClientEvents>(name: Name, listener: (event: ClientEvents[Name]) => void): Cancel {
    this.#listeners[name].add(listener);
    return () => void this.#listeners[name].delete(listener);
  }

  /** Calls the listeners asynchronously, because one may throw or close the client in the middle of its own work. */
  emit<Name extends keyof ClientEvents>(name: Name, event: ClientEvents[Name]): void {
    for (const listener of this.#listeners[name]) soon(() => listener(event));
  }

  readonly warn = (error: SynodError): void => {
    if (this.#listeners.warning.size > 0) return this.emit("warning", error);
    const subject = `${error.code} ${error.key ?? error.details?.["cluster"]}`;
    if (this.#printed.has(subject) || this.#printed.size >= MAX_PRINTED) return;
    this.#printed.add(subject);
    backgroundClock.schedule(QUIET_MS, () => this.#printed.delete(subject));
    process.emitWarning(error.message, { type: "SynodWarning", code: error.code });
  };
}
