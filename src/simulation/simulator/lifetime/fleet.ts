import { SynodError } from "../../../base/errors/synod-error.ts";
import type { PeerCalls } from "../../../engine/bootstrap/joiner.ts";
import { peerCodec } from "../../../engine/member/peers/peer-codec.ts";
import type { BootstrapRecord } from "../../../engine/storage/interface.ts";
import { STORE } from "../../../store/store-state.ts";
import { MAX_MEMBER_IDS } from "../../scenario/names.ts";
import { Computer } from "../computer.ts";
import { Network } from "../network.ts";
import type { Path } from "../partitions.ts";
import { ClusterReplaced } from "../violations.ts";
import type { World } from "../world.ts";
import { membershipOf, simulatedCalls } from "./calls.ts";
import { LifetimeCluster } from "./cluster.ts";
import { type Flags, Host, type Surroundings } from "./host.ts";
import type { Membership } from "../../../engine/cluster/membership-interface.ts";
import { type StoreComputer, storeProgram } from "../store-program.ts";

const LINKS = { latencyMs: 0.5, jitterMs: 2, loss: 0, repetition: 0, reordering: 0, lateness: 0 };
const FIRST_WALL_MS = 1_800_000_000_000;

/** The computers of one lifetime, and the clusters that come and go on them. */
export class Fleet implements Surroundings {
  readonly world: World;
  readonly log: (line: string) => void;
  readonly network: Network;
  /**
   * The unused computers. Each has its own member id, so their number limits how many more hosts the run can create.
   */
  readonly spares: StoreComputer[];
  readonly clusters = new Map<string, LifetimeCluster>();
  readonly reached = new Map<string, number>();
  /** The cluster that all hosts should belong to. */
  current: LifetimeCluster | null = null;
  /** The names of the members that lost their data since all hosts were last ready voters. */
  lost = new Set<string>();
  /** Whether calls and saves can be slow or fail. */
  faulty = false;
  onWritten: () => void = () => {};
  readonly #hosts = new Map<string, Host>();
  #clusterIds = 0;

  constructor(world: World, log: (line: string) => void) {
    this.world = world;
    this.log = log;
    const { clusters } = this;
    const syncMs = world.random.pick([1, 1, 20]);
    const options = {
      world,
      network: () => this.network,
      limits: {},
      segmentBytes: world.random.pick([16_384, 65_536]),
      snapshotBytes: world.random.pick([2_000, 20_000, 1_000_000]),
      syncMs: () => syncMs,
      callMs: () => 0,
      jobMs: () => (this.faulty ? this.delayMs() : 0),
      program: storeProgram(),
      codec: () => peerCodec(STORE),
      isRemembered: () => false,
    };
    this.spares = Array.from({ length: MAX_MEMBER_IDS }, (_, index) => {
      const computer: StoreComputer = new Computer(index + 1, 1, null, {
        ...options,
        get checker() {
          return (clusters.get(computer.cluster ?? "") as LifetimeCluster).checker;
        },
      });
      return computer;
    });
    this.network = new Network(world, () => LINKS, [...this.spares]);
  }

  /** The hosts, sorted by name. */
  get hosts(): Host[] {
    return [...this.#hosts.values()];
  }

  get wallMs(): number {
    return FIRST_WALL_MS + Math.floor(this.world.nowMs);
  }

  hostAt(address: string): Host | undefined {
    return this.hosts.find(({ flags }) => flags.address === address);
  }

  calls(from: Host, to: string): PeerCalls {
    return simulatedCalls(this, from, to);
  }

  membership(via: Host): Membership {
    return membershipOf(this, via);
  }

  drawClusterId(): string {
    return String(++this.#clusterIds).padStart(32, "0");
  }

  count(what: string): void {
    this.reached.set(what, (this.reached.get(what) ?? 0) + 1);
  }

  /** Logs a main event of the run with the prefix `==`, so that grep can extract a summary from the trace. */
  tell(line: string): void {
    this.log(`== ${line}`);
  }

  /** Lets a request run in the background. The cluster may refuse it, but any other error fails the run. */
  attempt(request: Promise<unknown>): void {
    request.catch((error: unknown) => error instanceof SynodError || this.world.fail(error));
  }

  pass(ms: number): Promise<void> {
    return this.world.run(this.world.nowMs + ms);
  }

  /** Lets a random simulated time of up to 15 s pass. */
  passSomeTime(): Promise<void> {
    const { random } = this.world;
    return this.pass(random.pick([50, 2_000, 5_000, 15_000]) * random.next());
  }

  /** Creates a host with an empty directory. An earlier host of that name keeps its links, but gets no more calls. */
  install(flags: Flags): Host {
    const host = new Host(this.spares.shift() as StoreComputer, flags, this);
    this.#hosts.set(flags.name, host);
    return host;
  }

  loseDisk(host: Host, how = "loses its disk"): Host {
    if (this.current?.whole === true) this.lost.clear();
    this.lost.add(host.name);
    host.kill(how);
    host.computer.retire();
    return this.install(host.flags);
  }

  /** Cuts a host off from all others. Returns a function that ends this. */
  isolate({ label, computer: { number } }: Host): () => void {
    const others = Array.from({ length: MAX_MEMBER_IDS }, (_, index) => index + 1).filter((each) => each !== number);
    const paths = others.flatMap((other): Path[] => [
      [number, other],
      [other, number],
    ]);
    this.tell(`${label} is cut off`);
    this.network.cut(paths);
    return () => {
      this.tell(`${label} can be reached again`);
      this.network.restore(paths);
    };
  }

  /** How long a call or a save takes now. */
  delayMs(): number {
    const { random } = this.world;
    return random.next() * (this.faulty && random.chance(0.1) ? 2_000 : 10);
  }

  /** Whether a call or a save fails now. */
  fails(): boolean {
    return this.faulty && this.world.random.chance(0.1);
  }

  /**
   * Called when a bootstrap record has reached a disk. Fails the run if it begins an empty cluster beside an existing
   * one, unless the host is a single-member cluster that no former peer reaches.
   */
  written(host: Host, record: BootstrapRecord): void {
    const others = this.hosts.filter(({ onDisk }) => onDisk !== null && onDisk.cluster !== record.cluster);
    const isNewCluster = record.configurationSlot === 0 && record.origin.how === "bootstrapped";
    const [witness] = host.flags.peers.length > 1 ? others : host.steadyCallers;
    if (isNewCluster && witness !== undefined)
      this.world.fail(
        new ClusterReplaced(`${host.label} bootstrapped a cluster, although ${witness.label} has another`),
      );
    if (!this.clusters.has(record.cluster)) {
      const cluster = new LifetimeCluster(this, record);
      this.clusters.set(cluster.id, cluster);
      this.tell(`${host.label} has ${record.origin.how} ${cluster.name}`);
      this.count(`beginning ${record.origin.how}`);
      if (!isNewCluster || others.length === 0) {
        this.current = cluster;
        const gone = record.configuration.voters.filter(({ id, name }) => this.#hosts.get(name)?.self.id !== id);
        this.lost = new Set(gone.map(({ name }) => name));
      }
    }
    this.onWritten();
  }
}
