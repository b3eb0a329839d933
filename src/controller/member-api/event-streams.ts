import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { followStream, type StreamEvent } from "../../client/admin/event-stream.ts";
import { backOffMs } from "../../base/time/back-off.ts";
import { type Clock, pause } from "../../base/time/clock.ts";
import { type LeaderInfo, parseElection, parseLeaderInfo, type WonElection } from "./leader-info.ts";
import type { PodAddress } from "./member-calls.ts";
import { namespaceIn } from "../resource/names.ts";

/** A member pod to follow. A recreated pod has a new uid; a restarted container keeps it. */
export interface FollowedPod extends PodAddress {
  readonly key: string;
  readonly uid: string;
}

export interface EventStreamsOptions {
  readonly clock: Clock;
  readonly urlOf: (pod: FollowedPod) => string;
  /** Returns the keys of the pod's cluster, or null to try later. Called before each connection. Never rejects. */
  readonly keysOf: (pod: FollowedPod) => Promise<KeyRing | null>;
  /** Called when a pod's stream opens, or delivers an event that may mean a change of leader or membership. */
  readonly onChange: (pod: FollowedPod) => void;
  /** Called when the pod's member reports the current leader. */
  readonly onLeader: (pod: FollowedPod, info: LeaderInfo) => void;
  /** Called for each election that the pod's member has won, also before the stream opened. */
  readonly onElection: (pod: FollowedPod, election: WonElection) => void;
}

interface Stream {
  readonly pod: FollowedPod;
  readonly over: AbortController;
  /** The latest report; null while the member knows no leader or is disconnected. */
  info: LeaderInfo | null;
  elections: readonly WonElection[];
  lastEventId: string;
  /** Whether the member is still replaying the events that were missed. Its event `leader` ends the replay. */
  replaying: boolean;
}

/** Events that may mean a change of leader or membership. */
const CHANGES = new Set([
  "electionWon",
  "leaderReady",
  "leaderChanged",
  "steppedDown",
  "configurationChanged",
  "configurationDone",
  "fenced",
]);
/**
 * Events that identify the leader. A member sends `leader` when a stream is opened, and `leaderChanged` from then on.
 */
const LEADER_EVENTS = new Set(["leader", "leaderChanged"]);
const BACK_OFF = { firstMs: 100, mostMs: 2_000 };
/** A connection that is idle for this long is considered broken. Members send a heartbeat every 15 s. */
const IDLE_MS = 40_000;
/** The most event streams, at one per member pod. Enough for 250 clusters of 9 voters and 9 learners. */
const MAX_STREAMS = 4_500;
/**
 * Keeps one namespace from using all event streams. Beyond it, a new leader is only seen by the next reconcile pass.
 */
const MAX_STREAMS_PER_NAMESPACE = 300;
/** Limits the rate at which a stream is read, because a pod can run any image and must not keep the controller busy. */
const BYTES_PER_MILLISECOND = 500;
/** How many elections a standby controller remembers for each pod, to report them once it holds the Lease. */
const MAX_ELECTIONS = 8;

/** Follows the event stream of every member pod, and reconnects after each restart or connection failure. */
export class EventStreams {
  readonly #options: EventStreamsOptions;
  readonly #streams = new Map<string, Stream>();
  #open = 0;

  constructor(options: EventStreamsOptions) {
    this.#options = options;
  }

  /** The number of connected streams. */
  get open(): number {
    return this.#open;
  }

  /** The latest report of every connected pod whose member knows a leader. */
  latestLeaders(): readonly { readonly pod: FollowedPod; readonly info: LeaderInfo }[] {
    return [...this.#streams.values()].flatMap(({ pod, info }) => (info === null ? [] : [{ pod, info }]));
  }

  /** The latest elections that each pod's member has won. */
  latestElections(): readonly { readonly pod: FollowedPod; readonly election: WonElection }[] {
    return [...this.#streams.values()].flatMap(({ pod, elections }) =>
      elections.map((election) => ({ pod, election })),
    );
  }

  follow(pod: FollowedPod): void {
    const present = this.#streams.get(pod.uid);
    if (present?.pod.ip === pod.ip) return;
    present?.over.abort();
    if (present === undefined && !this.#hasRoom(namespaceIn(pod.key))) return;
    const stream: Stream = {
      pod,
      over: new AbortController(),
      info: null,
      elections: [],
      lastEventId: "0",
      replaying: true,
    };
    this.#streams.set(pod.uid, stream);
    void this.#keepFollowing(stream);
  }

  unfollow(uid: string): void {
    this.#streams.get(uid)?.over.abort();
    this.#streams.delete(uid);
  }

  stop(): void {
    for (const uid of [...this.#streams.keys()]) this.unfollow(uid);
  }

  #hasRoom(namespace: string): boolean {
    const own = [...this.#streams.values()].filter(({ pod }) => pod.key.startsWith(`${namespace}/`));
    return this.#streams.size < MAX_STREAMS && own.length < MAX_STREAMS_PER_NAMESPACE;
  }

  async #keepFollowing(stream: Stream): Promise<void> {
    const { clock, urlOf } = this.#options;
    const { signal } = stream.over;
    for (let failures = 1; !signal.aborted; failures++) {
      const opened = await this.#followOnce(new URL("/v1/events", urlOf(stream.pod)).href, stream);
      if (opened) failures = 1;
      await pause(clock, backOffMs(BACK_OFF, failures, clock.random()), signal);
    }
  }

  async #followOnce(url: string, stream: Stream): Promise<boolean> {
    const keys = await this.#options.keysOf(stream.pod);
    if (keys === null) return false;
    let opened = false;
    await followStream({
      url,
      keys,
      signal: stream.over.signal,
      idleMs: IDLE_MS,
      bytesPerMs: BYTES_PER_MILLISECOND,
      lastEventId: stream.lastEventId,
      onOpen: () => {
        opened = true;
        this.#open += 1;
        this.#options.onChange(stream.pod);
      },
      onEvent: (event) => this.#receive(stream, event),
    });
    if (opened) this.#open -= 1;
    // Forget which leader this member reported, because a change would go unnoticed while the stream is disconnected.
    stream.info = null;
    stream.replaying = true;
    return opened;
  }

  #receive(stream: Stream, { id, type, data }: StreamEvent): void {
    const { onChange, onLeader } = this.#options;
    // Keep only ids of printable ASCII, because other characters would throw when the id is sent back in a header.
    if (/^[!-~]{1,128}$/.test(id)) stream.lastEventId = id;
    if (type === "electionWon") this.#noteElection(stream, parseElection(data));
    if (type === "leader") stream.replaying = false;
    if (stream.replaying) return;
    if (CHANGES.has(type)) onChange(stream.pod);
    if (!LEADER_EVENTS.has(type)) return;
    stream.info = parseLeaderInfo(data);
    if (stream.info !== null) onLeader(stream.pod, stream.info);
  }

  #noteElection(stream: Stream, election: WonElection | null): void {
    if (election === null) return;
    stream.elections = [...stream.elections, election].slice(-MAX_ELECTIONS);
    this.#options.onElection(stream.pod, election);
  }
}
