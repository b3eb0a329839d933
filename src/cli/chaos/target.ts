import { MemberClient } from "../../api/calls/member-client.ts";
import type { Members } from "../../api/types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { findingsIn } from "../inspect/describe-health.ts";
import type { LocalNode } from "../../local/local-node.ts";

/** For a status or the list of members, through a tunnel that has to be opened first. */
export const ASK_MS = 10_000;

/** How a member is taken down: gracefully, by force, with its volume, or by a drain of its node. */
export type Method = "stop" | "kill" | "wipe" | "drain";

/** The cluster under test. Its methods throw `SynodError`s. */
export interface Target extends Disposable {
  /** Says which cluster this is, as the object of a sentence. */
  readonly description: string;
  /** Names a fault, such as "delete the leader by force". */
  nameFault(method: Method, whom: string): string;
  /** The members as last seen. Their URLs survive restarts. */
  nodes(): readonly LocalNode[];
  /** An id for the process of each member that runs now, by name. A restart changes it. */
  boots(): Promise<ReadonlyMap<string, string>>;
  /** Why no member may be taken down now, as far as the platform knows. Empty if there is no reason. */
  findings(): Promise<readonly string[]>;
  /** Takes a member down, and resolves once nothing keeps it from coming back. `hurry` shortens that wait. */
  takeDown(member: string, method: Method, hurry: AbortSignal): Promise<void>;
}

/** The members at full strength, or else sentences that say what is missing. */
export async function fullStrength(target: Target): Promise<Members | string> {
  try {
    const findings = await target.findings();
    if (findings.length > 0) return findings.join(" ");
    const nodes = target.nodes();
    const clients = nodes.map(({ url }) => new MemberClient(url, { timeoutMs: ASK_MS }));
    // The leader's reports are a second old, and may be those of a process that has ended. So ask each member.
    for (const { name, health, peers } of await Promise.all(clients.map((client) => client.status()))) {
      if (!health.ready) return `${name} is not ready: ${health.reason}.`;
      const apart = peers.find((peer) => peer.link !== "up" && nodes.some((node) => node.name === peer.name));
      if (apart !== undefined) return `${name} has no link to ${apart.name}.`;
    }
    const list = await clients[0]?.members();
    if (list === undefined || list.pending === null) return "No member leads.";
    const settled = list.members.every(({ role, caughtUp }) => role === "voter" && caughtUp === true);
    return findingsIn(list) || (settled && !list.pending ? list : "A member is joining, leaving or catching up.");
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    return error.message;
  }
}
