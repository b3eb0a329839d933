import { SynodError } from "../../base/errors/synod-error.ts";
import type { MemberId } from "../../paxos/ids.ts";
import type { SnapshotHandle } from "../../paxos/records.ts";
import { type Fence, fenceError, isDisposable } from "../storage/folder/fence-file.ts";
import { Repair } from "./disk/repair.ts";
import { Scrubber } from "./disk/scrubber.ts";
import { ForwardedWrites } from "./writes/forwarded-writes.ts";
import { LatencyMeter } from "./health/latency-meter.ts";
import { MemberRequests } from "./membership/member-requests.ts";
import { LogServer } from "./disk/log-server.ts";
import type { PeerMessage } from "./peers/peer-messages.ts";
import { ReadRouter } from "./reads/read-router.ts";
import { MemoryQuota } from "./quota/memory-quota.ts";
import { MemberSnapshots } from "./snapshots/member-snapshots.ts";
import { MemberHealth } from "./health/member-health.ts";
import { SpaceGuard } from "./quota/space-guard.ts";
import { ForkGuard } from "./forks/fork-guard.ts";
import { StateHashCheck } from "./forks/state-hash-check.ts";
import { VersionUpgrade } from "./membership/version-upgrade.ts";
import { TimeKeeper } from "./writes/time-keeper.ts";
import { WriteRouter } from "./writes/write-router.ts";
import type { Context } from "./context.ts";

/** The components of one member. Each gets the shared context, and the components that it calls. */
export class Components {
  readonly reads: ReadRouter;
  readonly health: MemberHealth;
  readonly memory: MemoryQuota;
  readonly snapshots: MemberSnapshots;
  readonly space: SpaceGuard;
  readonly forks: ForkGuard;
  /** Only for a user's machine. */
  readonly states: StateHashCheck | null;
  readonly writes: WriteRouter;
  readonly forwardedWrites: ForwardedWrites;
  readonly time: TimeKeeper;
  readonly upgrade: VersionUpgrade;
  readonly membership: MemberRequests;
  readonly latency: LatencyMeter;
  readonly logServer: LogServer;
  readonly repair: Repair;
  readonly scrubber: Scrubber;
  readonly #context: Context;

  /** `install` replaces the state with a snapshot that was fetched and is on disk. */
  constructor(context: Context, install: (handle: SnapshotHandle) => Promise<void>) {
    this.#context = context;
    this.reads = new ReadRouter(context);
    this.health = new MemberHealth(context, this.reads);
    this.memory = new MemoryQuota(context);
    this.snapshots = new MemberSnapshots(context, {
      install,
      accepts: (peer, chunk) => this.states?.accepts(peer, chunk) ?? true,
      busy: () => this.writes.sizes.held > 0,
      unreadable: (error) => this.repair.found(error),
    });
    this.repair = new Repair(context, this.snapshots, this.health, (fence, mayPass) => this.fence(fence, mayPass));
    this.scrubber = new Scrubber(context, this.repair);
    this.space = new SpaceGuard(context, this.snapshots);
    this.writes = new WriteRouter(context, this.space, this.memory);
    this.forks = new ForkGuard(context, this.writes, {
      open: (peer) => this.#open(peer),
      close: (peer) => this.#close(peer),
      endReads: (error) => this.endReads(error),
      fence: (fence) => this.fence(fence),
    });
    this.states = context.machine.runsUserCode ? new StateHashCheck(context, this) : null;
    this.forwardedWrites = new ForwardedWrites(context, this.writes);
    this.time = new TimeKeeper(context, this.writes);
    this.upgrade = new VersionUpgrade(context, this.writes, this.states);
    this.membership = new MemberRequests(context, this.health);
    this.latency = new LatencyMeter(context);
    this.logServer = new LogServer(context, (error) => {
      this.repair.found(error);
      // The next read may fail as well. The peer can fetch a new snapshot instead.
      if (context.fence === null && !this.repair.busy) this.snapshots.request();
    });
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
      case "history":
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

  /** Ends all reads, also those of the listeners. */
  endReads(error: SynodError): void {
    this.reads.stop(error);
    for (const listener of this.#context.listeners) listener.readsEnded?.(error);
  }

  fence(cause: Fence, mayPass = false): void {
    if (this.#context.fence !== null || this.#context.stopped) return;
    // One side of a fork must be kept, whatever else is wrong with it.
    const fence: Fence = this.#context.disputed && isDisposable(cause) ? { ...cause, kind: "forked" } : cause;
    this.#context.fence = fence;
    this.#context.core.step({ type: "syncFailed" });
    this.endReads(fenceError(fence));
    this.writes.stop();
    this.#context.parts.observer.fenced(fence, mayPass);
    this.#context.schedule();
  }
}
