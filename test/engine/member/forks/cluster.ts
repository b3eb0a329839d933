import { expect, vi } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { replay } from "../../../../src/engine/member/apply/replay.ts";
import type { MemberObserver } from "../../../../src/engine/member/member-parts.ts";
import { Member } from "../../../../src/engine/member/member.ts";
import { peerCodec } from "../../../../src/engine/member/peers/peer-codec.ts";
import type { PeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import type { MembersView } from "../../../../src/engine/member/peers/member-request-codec.ts";
import type { StateMachine } from "../../../../src/engine/state-machine.ts";
import type { ReplicatedState } from "../../../../src/engine/state/replicated-state.ts";
import type { ConfigurationChange } from "../../../../src/paxos/configuration-change.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import {
  memberIdOf,
  memberInfo,
  memberNumber,
  scenarioConfiguration,
} from "../../../../src/simulation/scenario/names.ts";
import { drainPromises } from "../../../../src/simulation/simulator/drain-promises.ts";
import { type Endpoint, Network } from "../../../../src/simulation/simulator/network.ts";
import { SimulatedDisk } from "../../../../src/simulation/simulator/simulated-disk.ts";
import { World } from "../../../../src/simulation/simulator/world.ts";
import { bootstrappedAt } from "../../../../src/engine/storage/directory/origin.ts";
import { openStorage } from "../../../../src/engine/storage/open.ts";
import { STORE, type StoreState } from "../../../../src/store/store-state.ts";
import { put } from "../../../store/helpers.ts";
import { LOSSLESS } from "../computers.ts";

/** A real member on a simulated disk. Unlike a `Computer`, it keeps running on a directory that went back in time. */
export class Host implements Endpoint {
  /** The machine that the next start runs. */
  machine: StateMachine<ReplicatedState> = STORE;
  readonly number: number;
  disk = new SimulatedDisk(1);
  /** Changes each message that arrives. Null drops it. */
  filter: (message: PeerMessage, from: number) => PeerMessage | null = (message) => message;
  readonly #cluster: ForkCluster;
  #member: Member | null = null;
  #closeStorage = async (): Promise<void> => {};
  #boot = 1;

  constructor(cluster: ForkCluster, number: number) {
    this.#cluster = cluster;
    this.number = number;
  }

  get member(): Member {
    return this.#member ?? expect.unreachable(`member ${this.number} is down`);
  }

  get version(): number {
    return this.machine.versions.newest;
  }

  get oldestVersion(): number {
    return this.machine.versions.first;
  }

  get reachable(): boolean {
    return this.#member !== null;
  }

  async start(addedIn?: Pick<MembersView, "configuration" | "configurationSlot">): Promise<void> {
    const { world, network, initialMembers } = this.#cluster;
    const clock = this.#clock();
    const storage = await openStorage({
      fileSystem: this.disk.fileSystem(),
      directory: "data",
      machine: this.machine,
      memberName: String(this.number),
      listener: {
        onDurable: (record) => clock.defer(() => this.member.durable(record)),
        onSyncFailed: (error) => world.fail(error),
      },
      options: { segmentBytes: 65_536, drawMemberId: () => memberIdOf(this.number), timers: clock },
    });
    this.#closeStorage = () => storage.close();
    const configuration = scenarioConfiguration(initialMembers);
    const first = { cluster: "c".repeat(32), configuration, configurationSlot: slot(0), origin: bootstrappedAt(0) };
    const bootstrap = storage.bootstrap ?? { ...first, ...addedIn };
    await storage.saveBootstrap(bootstrap);
    this.#member = new Member({
      storage,
      bootstrap,
      clock,
      applier: await replay(storage, this.machine, clock),
      nonceSeed: this.#boot * 1_000_000,
      snapshotBytes: 10_000,
      timings: { tickMs: 40 },
      limits: { retainedLogBytes: 0 },
      observer: new Proxy({}, { get: () => () => {} }) as MemberObserver,
      links: {
        send: (to, bytes) => network.send(this.number, memberNumber(to), bytes, false),
        flush: () => {},
        setPeers: () => {},
      },
    });
    network.open(this.number);
  }

  #clock() {
    const { world } = this.#cluster;
    const boot = this.#boot;
    const random = world.forkNoise();
    const timer = (repeats: boolean) => (ms: number, task: () => void) => {
      let cancelled = false;
      const run = (): void => {
        if (cancelled || boot !== this.#boot) return;
        if (repeats) world.after(ms, run);
        world.expectPromises();
        task();
      };
      world.after(ms, run);
      return () => void (cancelled = true);
    };
    const defer = (task: () => void): void => void timer(false)(0, task);
    return {
      nowMs: () => world.nowMs,
      wallMs: () => Date.UTC(2030),
      random: () => random.next(),
      schedule: timer(false),
      every: timer(true),
      defer,
    };
  }

  async stop(): Promise<void> {
    await this.#cluster.answer(async (done) => {
      await this.member.stop();
      await this.#closeStorage();
      done(true);
    });
    this.kill();
  }

  kill(): void {
    this.#boot += 1;
    this.#member = null;
    this.disk.kill();
    this.#cluster.network.close(this.number);
  }

  copy(): SimulatedDisk {
    const copy = new SimulatedDisk(1);
    for (const path of this.disk.paths()) copy.plant(path, this.disk.contents(path));
    return copy;
  }

  has(key: string): boolean {
    return (this.member.state as StoreState).get(Buffer.from(key)) !== null;
  }

  receive(from: number, bytes: Uint8Array): void {
    const message = this.filter(peerCodec(this.machine).decode(bytes, this.version), from);
    if (message !== null) this.member.receive(memberIdOf(from), peerCodec(this.machine).encode(message, this.version));
  }

  linkUp(peer: number, version: number): void {
    this.member.linkUp(memberIdOf(peer), version);
  }

  linkDown(peer: number): void {
    this.member.linkDown(memberIdOf(peer));
  }
}

export class ForkCluster {
  readonly world = new World(1, drainPromises);
  readonly hosts: readonly Host[];
  readonly network: Network;
  readonly initialMembers: number;

  constructor(size: number, initialMembers = size) {
    this.initialMembers = initialMembers;
    this.hosts = Array.from({ length: size }, (_, index) => new Host(this, index + 1));
    this.network = new Network(this.world, () => ({ ...LOSSLESS, latencyMs: 0.2 }), this.hosts);
  }

  passes(ms: number, until?: () => boolean): Promise<void> {
    return this.world.run(this.world.nowMs + ms, until);
  }

  async start(...hosts: Host[]): Promise<void> {
    for (const host of hosts) await host.start();
    await this.passes(2_000);
  }

  /** Starts a host that is not an initial member, and makes it a voter, perhaps in place of another. */
  async add({ member }: Host, host: Host, replaced?: Host): Promise<void> {
    const ask = (change: ConfigurationChange) =>
      this.answer((done) => member.requestMembers({ type: "change", change, plannedFrom: null, force: false }, done));
    await ask({ type: "addLearner", member: memberInfo(host.number) });
    const { configuration, configurationSlot } = member.core.status();
    await host.start({ configuration, configurationSlot });
    await this.passes(2_000);
    await ask({ type: "promote", memberId: host.member.self, replaces: replaced ? memberIdOf(replaced.number) : null });
    await this.passes(600);
    expect(host.member.core.status().role).toBe("follower");
  }

  async elect({ member }: Host): Promise<void> {
    for (const host of this.hosts) if (host.reachable && !member.leads) host.member.transferLeadership(member.self);
    await this.passes(200);
    expect(member.leads).toBe(true);
  }

  cut(a: Host, ...others: Host[]): void {
    for (const b of others) {
      this.network.cut([[a.number, b.number]]);
      this.network.breakLink(a.number, b.number);
    }
  }

  /** Ends a cut without the usual delay of a dial. */
  linkAtOnce(a: Host, b: Host): void {
    const after = this.world.after.bind(this.world);
    vi.spyOn(this.world, "after").mockImplementationOnce((_, task) => after(0, task));
    this.network.restore([[a.number, b.number]]);
    vi.restoreAllMocks();
  }

  /** Writes `${prefix}0`, `${prefix}1` and so on. Returns at the moment of the last acknowledgement. */
  async write({ member }: Host, prefix: string, count = 1): Promise<void> {
    for (let index = 0; index < count; index++)
      expect(await this.answer((done) => member.writes.submit(put(`${prefix}${index}`, "v"), done))).toMatchObject({
        type: "written",
      });
  }

  /** The outcome of a request. For an error, its code. */
  async answer(ask: (done: (outcome: unknown) => void) => void): Promise<unknown> {
    let answer: unknown;
    ask((outcome) => (answer = outcome instanceof SynodError ? outcome.code : outcome));
    await this.passes(20_000, () => answer !== undefined);
    return answer;
  }

  /** For each member: its fence or problem, and the names in its alarms. */
  get verdicts(): string[] {
    return this.hosts.map(
      ({ member: { status, problem, forks } }) =>
        status.fence?.kind ?? [problem ?? "ready", ...forks.map(({ name }) => `!${name}`).sort()].join(" "),
    );
  }
}
