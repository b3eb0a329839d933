import type { MemberId } from "../../paxos/ids.ts";
import type { SnapshotHandle } from "../../paxos/records.ts";
import { Repair } from "./disk/repair.ts";
import { Scrubber } from "./disk/scrubber.ts";
import { ForwardedWrites } from "./writes/forwarded-writes.ts";
import { LatencyMeter } from "./health/latency-meter.ts";
import { MemberRequests } from "./admin/member-requests.ts";
import { LogServer } from "./disk/log-server.ts";
import type { PeerMessage } from "./peers/peer-messages.ts";
import { ReadRouter } from "./reads/read-router.ts";
import { MemoryQuota } from "./quota/memory-quota.ts";
import { MemberSnapshots } from "./snapshots/member-snapshots.ts";
import { MemberHealth } from "./health/member-health.ts";
import { SpaceGuard } from "./quota/space-guard.ts";
import { ForkGuard } from "./forks/fork-guard.ts";
import { StateHashCheck } from "./forks/state-hash-check.ts";
import { VersionUpgrade } from "./admin/version-upgrade.ts";
import { LogTimeAnnouncer } from "./writes/log-time-announcer.ts";
import { WriteAdmission } from "./writes/write-admission.ts";
import { WriteRouter } from "./writes/write-router.ts";
import type { Context } from "./context.ts";
import type { Condition, MemberStatus } from "./status.ts";

/**
 * The components of one member. Each gets the context, the components that it calls, and the `MemberStatus` transitions
 * that it may make.
 */
export class Components {
  readonly reads: ReadRouter;
  readonly health: MemberHealth;
  readonly memory: MemoryQuota;
  readonly snapshots: MemberSnapshots;
  readonly space: SpaceGuard;
  readonly forks: ForkGuard;
  /**
   * Compares state hashes with the peers. Null unless the state machine runs an application's code (`runsUserCode`).
   */
  readonly states: StateHashCheck | null;
  readonly admission: WriteAdmission;
  readonly writes: WriteRouter;
  readonly forwardedWrites: ForwardedWrites;
  readonly time: LogTimeAnnouncer;
  readonly upgrade: VersionUpgrade;
  readonly membership: MemberRequests;
  readonly latency: LatencyMeter;
  readonly logServer: LogServer;
  readonly repair: Repair;
  readonly scrubber: Scrubber;
  readonly #context: Context;

  /** `install` replaces the state with a snapshot that was fetched and is on disk. */
  constructor(context: Context, status: MemberStatus, install: (handle: SnapshotHandle) => Promise<void>) {
    this.#context = context;
    this.reads = new ReadRouter(context);
    this.latency = new LatencyMeter(context);
    this.health = new MemberHealth(context, status, this.latency);
    this.memory = new MemoryQuota(context);
    this.snapshots = new MemberSnapshots(context, {
      install,
      accepts: (peer, chunk) => this.states?.accepts(peer, chunk) ?? true,
      copying: async (slot) => this.states?.copying(slot),
      busy: () => this.admission.sizes.held > 0,
      unreadable: (error) => this.repair.found(error),
    });
    this.repair = new Repair(context, this.snapshots, this.health, status);
    this.scrubber = new Scrubber(context, this.repair);
    this.space = new SpaceGuard(context, this.snapshots.taker);
    this.admission = new WriteAdmission(context, this.snapshots.taker, this.memory);
    this.writes = new WriteRouter(context, this.admission, this.space);
    this.forks = new ForkGuard(context, this.admission, {
      open: (peer) => this.#open(peer),
      close: (peer) => this.#close(peer),
      status,
    });
    const { snapshots, writes } = this;
    this.states = context.machine.runsUserCode ? new StateHashCheck(context, { snapshots, writes, status }) : null;
    this.forwardedWrites = new ForwardedWrites(context, this.admission);
    this.time = new LogTimeAnnouncer(context, this.writes);
    this.upgrade = new VersionUpgrade(context, this.admission, this.states);
    this.membership = new MemberRequests(context, this.health);
    this.logServer = new LogServer(context, (error) => {
      this.repair.found(error);
      // Reading the WAL for a lagging peer failed, and may fail again. Take a snapshot that the peer can fetch instead.
      if (context.status.fence === null && !this.repair.busy) this.snapshots.taker.request();
    });
    status.onChange((entered, restartMayHelp) => this.#followStatus(entered, restartMayHelp));
  }

  /**
   * Reacts to a change of the member's status (see `CONDITIONS` in status.ts): tells the Paxos core whether it may vote
   * and lead, and fails the requests that can no longer be served.
   */
  #followStatus(entered: Condition | null, restartMayHelp: boolean): void {
    const { status, core, listeners, parts } = this.#context;
    const { refusal, fence } = status;
    // Tell the Paxos core whether it may vote (`fenced`) and lead (`diverged`), unless the member is stopping.
    if (!status.has("stopping"))
      core.step(status.votes ? { type: "diverged", diverged: !status.mayLead } : { type: "fenced" });
    if (!status.mayLead) this.#context.schedule();
    if (entered === null || refusal === null) return;
    this.reads.stop(refusal);
    for (const listener of listeners) listener.readsEnded?.(refusal);
    // Fail the pending writes only if the member stops voting. While it votes, it still learns their outcomes.
    if (!status.votes) this.writes.stop();
    if (entered === "fenced" && fence !== null) parts.observer.fenced(fence, restartMayHelp);
  }

  /** Passes a peer's message to the component that it is for. */
  handle(from: MemberId, message: PeerMessage): void {
    switch (message.type) {
      case "paxos":
        if (this.space.mayTake(message.message))
          this.#context.core.step({ type: "message", from, message: message.message });
        return;
      case "forward":
        return this.forwardedWrites.take(from, message.id, message.commands);
      case "forwarded":
        return this.writes.forwarded(from, message.id, message.answers);
      case "memberRequest":
        return this.membership.take(from, message.id, message.request, (answer) => {
          this.#context.peers.send(from, { type: "memberAnswer", id: message.id, answer });
        });
      case "memberAnswer":
        return this.membership.answered(from, message.id, message.answer);
      case "snapshotRequest":
        this.states?.snapshotWanted(message.minSlot);
        return this.snapshots.take(from, message);
      case "snapshotChunk":
      case "snapshotUnavailable":
        return this.snapshots.take(from, message);
      case "logReport":
        return this.forks.received(from, message);
      case "state":
        return this.states?.received(from, message);
      case "disk":
        return this.space.peerReported(from, message.full);
      case "health":
        return this.health.peerReported(from, message);
      case "allowVersion":
        return this.upgrade.asked(from, message.version);
      case "versionAllowed":
        return this.upgrade.answered(from, message.version);
      case "ping":
        return this.latency.handlePing(from, message.id);
      case "pong":
        return this.latency.handlePong(from, message.id, message.syncMicroseconds);
      case "time":
        return this.time.announced(from, message);
      case "timeConfirmed":
        return this.time.confirmed(from, message);
      case "memory":
        return this.memory.peerReported(from, message.quotaBytes);
    }
  }

  linkUp(peer: MemberId, version: number): void {
    this.#context.peers.up(peer, version);
    this.forks.linkUp(peer);
  }

  linkDown(peer: MemberId): void {
    this.#context.peers.down(peer);
    this.#close(peer);
    this.forks.linkDown(peer);
  }

  #open(peer: MemberId): void {
    this.#context.peers.open(peer);
    this.states?.linkUp(peer);
    this.health.linkUp(peer);
    this.space.report([peer]);
    this.memory.report([peer]);
    this.latency.linkUp(peer);
    this.time.linkUp(peer);
    this.#context.core.step({ type: "linkUp", peer });
    this.upgrade.advance();
    this.#context.schedule();
  }

  #close(peer: MemberId): void {
    if (!this.#context.peers.close(peer)) return;
    this.space.forget(peer);
    this.latency.linkDown(peer);
    this.time.linkDown(peer);
    this.health.linkDown(peer);
    this.#context.core.step({ type: "linkDown", peer });
    this.writes.linkClosed(peer);
    this.membership.linkClosed(peer);
    this.upgrade.linkClosed(peer);
    this.states?.linkDown(peer);
    this.#context.schedule();
  }
}
