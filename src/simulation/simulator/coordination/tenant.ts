import { utf8 } from "../../../base/codec/utf8.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { Violation } from "../../scenario/violation.ts";
import { encodeCommand, NO_RETRY, type RetryToken } from "../../../store/commands.ts";
import { ALARM_KINDS } from "../../../store/alarms.ts";
import { encodeOwner } from "../../../store/owners/owner.ts";
import { withEtcdPrincipal } from "../../../store/etcd-users/etcd-principal.ts";
import type { UserChange } from "../../../store/etcd-users/user-change.ts";
import { ROOT } from "../../../store/etcd-users/user-table.ts";
import { NO_WATERMARK } from "../../../store/archive-table.ts";
import type { ClientDeps } from "../client-deps.ts";

const MEAN_PAUSE_MS = 60;
const RETRIES = 5;
const PREFIX = "tenant/";
const KEYS = 3;
/** A tenant's quota. It is too small for all keys, so that some puts exceed it. */
const QUOTA_BYTES = 200;
/** The etcd users that the simulated clients add, delete and act as. All clients share these few names. */
const USERS = [ROOT, ROOT, "anna"];
const ROLES = [ROOT, "writer"];

/**
 * A client with a principal and a quota. It changes etcd's users, writes as one of them, and writes with the same
 * idempotency keys as all other tenants. It records every result.
 */
export class Tenant {
  readonly #deps: ClientDeps;
  readonly #number: number;
  readonly #owner: Uint8Array;
  #count = 0;

  constructor(deps: ClientDeps, number: number) {
    this.#deps = deps;
    this.#number = number;
    const quotas = [{ prefix: utf8(PREFIX), maxBytes: QUOTA_BYTES }];
    this.#owner = encodeOwner({ name: `tenant ${number}`, confined: true, maxLeases: null, quotas });
    this.#pause();
  }

  /** A number that is unique in the run, so that no two commands have the same bytes. */
  get #unique(): number {
    return this.#count * 100 + this.#number;
  }

  #pause(): void {
    const { after, random, stopped } = this.#deps;
    after(random.exponential(MEAN_PAUSE_MS), () => stopped() || this.#act());
  }

  #act(): void {
    const { random } = this.#deps;
    this.#count += 1;
    const draw = random.next();
    if (draw < 0.3) return this.#send(this.#drawPut({ kind: "key", key: String(this.#count) }), RETRIES);
    if (draw > 0.95) return this.#send(this.#drawAttributes(), 0);
    if (draw > 0.9) return this.#send(this.#drawWatermark(), 0);
    const command = draw < 0.5 ? this.#drawPut(NO_RETRY) : this.#drawAdministration();
    this.#send(withEtcdPrincipal({ user: random.pick(USERS), revision: this.#unique }, command), 0);
  }

  #send(command: Uint8Array, retries: number): void {
    const { send, journal, nowMs, stopped, fail } = this.#deps;
    const owned = Buffer.concat([this.#owner, command]);
    const sentMs = nowMs();
    send(owned, (outcome) => {
      if (outcome === null || outcome instanceof SynodError)
        return retries > 0 && !stopped() ? this.#send(command, retries - 1) : this.#pause();
      if (outcome.type === "refused" && outcome.code === "SYNOD_ERR_IDEMPOTENCY_MISMATCH")
        return fail(new Violation("a write was taken for that of another principal with the same idempotency key"));
      journal.acknowledged.push({ command: owned, result: outcome, sentMs });
      this.#pause();
    });
  }

  #drawPut(retry: RetryToken): Uint8Array {
    const key = utf8(`${PREFIX}${this.#deps.random.below(KEYS)}`);
    return encodeCommand({ type: "put", key, value: utf8(String(this.#unique)), prevRevision: null, retry });
  }

  /** A random compare-and-swap of the member attributes. It guesses their version, so most have no effect. */
  #drawAttributes(): Uint8Array {
    const etcdId = String(this.#unique).padStart(16, "0");
    const entries = [{ etcdId, memberId: null, autoPromote: false, peerUrls: [], clientUrls: [] }];
    return encodeCommand({ type: "swapAttributes", attributes: { version: 1 + this.#deps.random.below(3), entries } });
  }

  #drawWatermark(): Uint8Array {
    const version = 1 + this.#deps.random.below(3);
    const watermark = { ...NO_WATERMARK, name: "a".repeat(this.#unique % 3), version, sinceMs: this.#unique };
    return encodeCommand({ type: "setArchiveWatermark", watermark });
  }

  #drawAdministration(): Uint8Array {
    const { random } = this.#deps;
    if (random.next() < 0.85) return encodeCommand({ type: "changeUsers", change: this.#drawChange() });
    const alarm = { kind: random.pick(ALARM_KINDS), member: 0n };
    return encodeCommand({ type: "setAlarm", alarm, raised: random.next() < 0.25 });
  }

  #drawChange(): UserChange {
    const { random } = this.#deps;
    const [user, role, hash] = [random.pick(USERS), random.pick(ROLES), `hash ${this.#unique}`];
    const permission = { access: "readWrite", start: `${PREFIX}${random.below(KEYS)}`, end: "" } as const;
    return random.pick<UserChange>([
      random.pick<UserChange>([{ kind: "enable" }, { kind: "requireRoot", passwordHash: hash }, { kind: "disable" }]),
      { kind: random.pick(["addUser", "addUser", "changePassword"] as const), user, passwordHash: hash },
      { kind: random.pick(["grantRole", "grantRole", "revokeRole"] as const), user, role },
      { kind: random.pick(["addRole", "addRole", "deleteRole"] as const), role },
      { kind: random.pick(["grantPermission", "revokePermission"] as const), role, permission },
      random.chance(0.3) ? { kind: "deleteUser", user } : { kind: "logIn", tokenHash: hash, expiresAtMs: this.#unique },
    ]);
  }
}
