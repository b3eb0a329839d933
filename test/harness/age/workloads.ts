import { hashSync } from "bcrypt";
import { DEFAULT_TTL_MS } from "../../../src/base/defaults.ts";
import type { Clock } from "../../../src/base/time/clock.ts";
import { checkWrites } from "../../../src/chaos/check-writes.ts";
import { SimpleTokens } from "../../../src/etcd/users/tokens.ts";
import { type Command, encodeCommand, NO_RETRY } from "../../../src/store/commands.ts";
import { type EtcdPrincipal, withEtcdPrincipal } from "../../../src/store/etcd-users/etcd-principal.ts";
import { BCRYPT_COST } from "../../../src/store/etcd-users/password-hash.ts";
import { ROOT } from "../../../src/store/etcd-users/user-table.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { holdLock } from "../hold-lock.ts";
import { DirectCalls } from "./direct-calls.ts";
import type { FastClock } from "./fast-clock.ts";

/** A restart must keep all that the clients were told. */
export interface Acknowledged {
  lock?: { readonly key: string; readonly token: number };
  /** The last value of each key. Values only rise. */
  readonly counters: Record<string, number>;
  loginToken?: string;
}

interface Stage {
  readonly clock: FastClock;
  readonly member: StoreMember;
  readonly slowdown: number;
  readonly acknowledged: Acknowledged;
}

/** At this pace, the logins of an hour fill the table of tokens. */
const VISIT_MS = 333;
const TOKEN_TTL_MS = 300_000;
const RENEWALS = 300_000;

/** One process holds a lock, and does nothing else. */
async function lock({ clock, member, slowdown, acknowledged }: Stage): Promise<void> {
  const { client } = new DirectCalls(clock, member);
  const { guard, signal } = await holdLock(client, "overnight", { ttlMs: DEFAULT_TTL_MS * slowdown });
  acknowledged.lock = guard;
  signal.addEventListener("abort", () => signal.throwIfAborted());
}

/** The demo's writer: `synod check --follow`. */
function writer({ clock, member, slowdown, acknowledged }: Stage): Promise<void> {
  const { client } = new DirectCalls(clock, member);
  const update: typeof client.update = async (key, change, options) => {
    const written = await client.update(key, change, options);
    acknowledged.counters[String(key)] = Number(written.value);
    return written;
  };
  const { nowMs, wallMs, random } = clock;
  const slow: Clock = { nowMs, wallMs, random, schedule: (ms, task) => clock.schedule(ms * slowdown, task) };
  return checkWrites({ client: { update }, clock: slow, signal: new AbortController().signal, print() {} });
}

/** Short-lived processes log in as a user of etcd, and write once in a session. Every second one is killed. */
async function visitors({ clock, member, slowdown, acknowledged }: Stage): Promise<void> {
  const calls = new DirectCalls(clock, member);
  const change = { kind: "requireRoot", passwordHash: hashSync("secret", BCRYPT_COST.min) } as const;
  const write = (command: Command, principal: EtcdPrincipal) =>
    calls.write(withEtcdPrincipal(principal, encodeCommand(command)));
  const root = (): EtcdPrincipal => ({ user: ROOT, revision: member.state.users.revision });
  await write({ type: "changeUsers", change }, root());
  const tokens = new SimpleTokens(TOKEN_TTL_MS);
  const login = { write } as unknown as Parameters<SimpleTokens["issue"]>[1];
  for (let visit = 1; ; visit++) {
    await clock.sleep(VISIT_MS * slowdown);
    acknowledged.loginToken = await tokens.issue(root(), login);
    await calls.client.put("visits", String(visit));
    acknowledged.counters["visits"] = visit;
    await calls.endProcess(visit % 2 === 0);
  }
}

/** Renews one lease in a burst of a few minutes. That is the cheapest way to a long log with a small state. */
async function renewals({ clock, member }: Stage): Promise<void> {
  const calls = new DirectCalls(clock, member);
  await calls.write(encodeCommand({ type: "grantLease", id: 1n, ttlMs: DEFAULT_TTL_MS, nonce: 1, retry: NO_RETRY }));
  for (let left = RENEWALS; left > 0; left--) await calls.write(encodeCommand({ type: "renewLease", id: 1n }));
}

export const WORKLOADS = { lock, writer, visitors, renewals };
