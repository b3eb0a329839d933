import { join } from "node:path";
import { destination, pino } from "pino";
import { newBootstrapRecord } from "../../../src/engine/cluster/bootstrap-record.ts";
import { drawClusterId } from "../../../src/engine/cluster/cluster-id.ts";
import { DEFAULT_KEEP_HISTORY_MS } from "../../../src/base/defaults.ts";
import { onLimitReached } from "../../../src/base/limit-reached.ts";
import type { Cancel } from "../../../src/base/time/clock.ts";
import type { MemberParts } from "../../../src/engine/member/member-parts.ts";
import type { PeerLinks } from "../../../src/engine/member/peers/linked-peers.ts";
import { planHeap, planMemory } from "../../../src/engine/member/memory-plan.ts";
import { peerCodec } from "../../../src/engine/member/peers/peer-codec.ts";
import { WAITS } from "../../../src/engine/member/request-timeouts.ts";
import { MAX_STEP_MS } from "../../../src/engine/member/time/log-clock.ts";
import type { Storage } from "../../../src/engine/storage/interface.ts";
import { openStorage } from "../../../src/engine/storage/open.ts";
import { type LinkStatus, newCounters } from "../../../src/engine/transport/link-status.ts";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import type { MemberInfo } from "../../../src/paxos/configuration.ts";
import { drawNonceSeed } from "../../../src/server/process/nonce-seed.ts";
import { memberObserver, syncObserver } from "../../../src/server/process/observers.ts";
import { bootMember, type BootParts, DiskRelay } from "../../../src/engine/member/boot.ts";
import { VERSION } from "../../../src/server/process/version.ts";
import type { ServiceParts } from "../../../src/server/service/member-service.ts";
import { StoreService } from "../../../src/server/service/store-service.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { STORE } from "../../../src/store/store-state.ts";
import type { FastClock } from "./fast-clock.ts";
import { instantFiles } from "./instant-files.ts";
import { type AgePlan, LIMIT_MIB, NAMES } from "./old-cluster.ts";

const MEMORY = planMemory(LIMIT_MIB * 2 ** 20, planHeap(LIMIT_MIB * 2 ** 20).oldBytes);
const CODEC = peerCodec(STORE);
const log = pino({ level: "warn" }, destination({ dest: 2, sync: true }));

export interface FastMember {
  readonly storage: Storage;
  readonly service: StoreService;
}

/**
 * Bootstraps a cluster in the plan's directory. Its members have the real storage, service and metrics, but no ports.
 */
export async function startMembers(clock: FastClock, plan: Required<AgePlan>): Promise<FastMember[]> {
  // Log time may lead the log by only a few ticks, so it would run slow between rare ones.
  Object.assign(WAITS.logAhead, { leastMs: WAITS.logAhead.leastMs * plan.slowdown });
  const byId = new Map<string, StoreService>();
  const members = await Promise.all(NAMES.map((name) => openMember(clock, plan, name, byId)));
  const voters = members.map(({ storage }, index) => ({
    ...storage.identity,
    address: plan.addresses[index] as string,
  }));
  const bootstrap = newBootstrapRecord({ cluster: drawClusterId(), voters, nowMs: clock.wallMs() });
  for (const { storage, service } of members) {
    byId.set(storage.identity.id, service);
    await service.bootstrap(bootstrap, storage.identity.id);
  }
  for (const { member } of byId.values())
    for (const { id } of voters) if (id !== member?.self) member?.linkUp(id, CODEC.newest);
  while (!members.every(({ service }) => service.health().ready)) await clock.sleep(1_000);
  return members;
}

async function openMember(
  clock: FastClock,
  { directory, slowdown }: Required<AgePlan>,
  memberName: string,
  all: ReadonlyMap<string, StoreService>,
): Promise<FastMember> {
  const files = { fileSystem: instantFiles(clock), directory: join(directory, memberName) };
  const listener = new DiskRelay();
  const storage = await openStorage({ ...files, memberName, listener, options: { timers: clock } });
  const links: PeerLinks = {
    send(to, bytes) {
      const copy = Buffer.from(bytes);
      clock.defer(() => all.get(to)?.member?.receive(storage.identity.id, copy));
      return true;
    },
    flush() {},
    setPeers() {},
  };
  const begin: ServiceParts["begin"] = async (bootstrap) => {
    const parts: BootParts<StoreMember> = {
      storage,
      bootstrap,
      links,
      ...rareTicks(clock, slowdown, (nowMs) => service.member?.passTick(nowMs)),
      machine: STORE,
      relay: listener,
      syncObserver: syncObserver(service, log),
      nonceSeed: drawNonceSeed(),
      observer: { ...memberObserver(service, log), fenced: ({ reason }) => log.error(reason) },
      memory: MEMORY,
    };
    const member = await bootMember(parts, (all) => service.createMember(all));
    return { member, links: () => member.core.peers.filter(({ id }) => id !== member.self).map(linkTo) };
  };
  const service = new StoreService({ ...WITHOUT_PROCESS, storage, files, begin }, { ms: DEFAULT_KEEP_HISTORY_MS });
  onLimitReached((limit) => service.memberMetrics.limitReached(limit));
  return { storage, service };
}

/** Rare ticks and heartbeats make time cheap. `passTick` fills the gaps, which would count as pauses otherwise. */
function rareTicks(
  clock: FastClock,
  slowdown: number,
  passTick: (nowMs: number) => void,
): Pick<MemberParts, "clock" | "timings"> {
  const tickMs = MAX_STEP_MS * slowdown;
  const every = (_: number, tick: () => void): Cancel => {
    let steps = 0;
    return clock.every(MAX_STEP_MS, () => (++steps % slowdown === 0 ? clock.defer(tick) : passTick(clock.nowMs())));
  };
  return {
    clock: { ...clock, every },
    timings: { tickMs, heartbeatMs: 4 * tickMs, electionTimeoutMs: 20 * tickMs, diskStallMs: 20 * tickMs },
  };
}

function linkTo({ id, name, address }: MemberInfo): LinkStatus {
  return { ...newCounters(), peer: id, name, address, state: "up", queuedBytes: 0, refused: null };
}

function needsProcess(): never {
  throw new Error("A member on a fast clock has no process of its own.");
}

const WITHOUT_PROCESS: Omit<ServiceParts, "storage" | "files" | "begin"> = {
  machine: STORE,
  version: VERSION,
  newestStateVersion: CODEC.newest,
  keys: null,
  cpu: { share: 0 },
  accounting: new MemoryAccounting(MEMORY.clientsBytes, () => {}),
  limits: { within: (task) => task() },
  accessRules: () => undefined,
  pluginStatus: () => undefined,
  security: needsProcess,
  fetch: needsProcess,
  askMembers: needsProcess,
  movePeer: needsProcess,
  reset: needsProcess,
};
