import type { ServiceEvent } from "../../api/service.ts";
import { setDefaultCredentials } from "../../security/credentials/credentials.ts";
import { DevFollower } from "./dev-follower.ts";
import {
  coloured,
  eventLine,
  type Paint,
  plain,
  statusDigest,
  statusLine,
  statusLines,
  usageLines,
} from "./dev-view.ts";
import { LocalCluster, type LocalClusterOptions } from "../local-cluster.ts";
import { serveManager } from "./manager-api.ts";
import { Screen, type Terminal } from "./screen.ts";
import { untilAborted } from "../../base/time/abort-signals.ts";

export interface DevSessionOptions extends Omit<LocalClusterOptions, "report"> {
  readonly terminal: Terminal;
  /**
   * Options that commands such as `synod dev kill` need to find this cluster: ` --data DIR`, or empty for the default
   * directory.
   */
  readonly flags?: string;
  /** Whether to print the URL of the talk's slides instead of the live page's URL. */
  readonly talk?: boolean;
  /** Abort it at any time to shut everything down. */
  readonly stop: AbortSignal;
}

/**
 * Runs a local cluster until `stop` is aborted. Shows its events and, once a leader is serving, a line for each node;
 * also serves the manager's HTTP API. Resolves when all processes have ended and all ports are free. Throws the same
 * errors as `LocalCluster.startAll`.
 */
export async function runDevSession(options: DevSessionOptions): Promise<void> {
  const screen = new Screen(options.terminal);
  const paint = screen.live && process.env["NO_COLOR"] === undefined ? coloured : plain;
  const cluster = new LocalCluster({ ...options, report: (line) => screen.print([paint("dim", line)]) });
  let closeManager = async (): Promise<void> => {};
  const view = new View(cluster, screen, paint, options.flags ?? "", options.talk === true ? "/talk" : "/");
  const stopped = untilAborted(options.stop);
  // Shuts down the view, the cluster and the HTTP server. It runs on abort, possibly during startup, and again at the
  // end, so each of them is safe to close twice.
  const end = async (): Promise<void> => {
    view.close();
    await Promise.all([cluster.shutdown(), closeManager()]);
  };
  void stopped.then(end);
  try {
    await cluster.open();
    // Without a token, use the cluster key, because `etcdctl auth enable` locks anonymous clients out.
    const { credentials, keys } = cluster;
    setDefaultCredentials(credentials ?? (keys === null ? undefined : { keys }));
    closeManager = await serveManager(cluster);
    screen.print([`${paint("bold", "synod")} ${cluster.list().length} nodes in ${cluster.directory}`]);
    view.follow();
    await cluster.startAll();
    await stopped;
  } catch (error) {
    if (!options.stop.aborted) throw error;
  } finally {
    await end();
  }
  screen.print(["All nodes stopped."]);
}

function linkTo(page: string, managerLink: string): string {
  const link = new URL(managerLink);
  link.pathname = page;
  return link.href;
}

/** Without a live screen, how long to collect status changes before printing them, in milliseconds. */
const COLLECT_MS = 400;

/** Decides what to print, and when. */
class View {
  readonly #cluster: LocalCluster;
  readonly #screen: Screen;
  readonly #paint: Paint;
  readonly #flags: string;
  readonly #page: string;
  readonly #digests = new Map<string, string>();
  readonly #lastTypes = new Map<string, string>();
  #serving = false;
  #printTimer: NodeJS.Timeout | null = null;
  #follower: DevFollower | null = null;

  constructor(cluster: LocalCluster, screen: Screen, paint: Paint, flags: string, page: string) {
    this.#page = page;
    this.#flags = flags;
    this.#cluster = cluster;
    this.#screen = screen;
    this.#paint = paint;
  }

  follow(): void {
    this.#follower = new DevFollower(
      this.#cluster,
      () => this.showStatus(),
      (events) => this.showEvents(events),
    );
  }

  close(): void {
    if (this.#follower === null) return;
    this.#follower.close();
    this.#follower = null;
    this.#screen.setBlock([]);
    this.#screen.print(["Stopping."]);
  }

  showEvents(events: readonly ServiceEvent[]): void {
    const news = events.filter((event) => !this.#isRepeated(event));
    this.#screen.print(news.map((event) => eventLine(event, this.#paint)).filter((line) => line !== null));
    const ready = events.findLast((event) => event.type === "leaderReady");
    if (ready === undefined || this.#serving) return;
    this.#serving = true;
    const nodes = this.#cluster.list();
    const leader = nodes.find((node) => node.name === ready.memberName);
    const other = nodes.find((node) => node.state === "running" && node.name !== ready.memberName) ?? leader;
    const { managerLink, consoleLink, credentials } = this.#cluster;
    if (leader !== undefined && other !== undefined && managerLink !== null)
      this.#screen.print(
        usageLines(
          leader,
          other.url,
          { page: linkTo(this.#page, managerLink), console: consoleLink },
          this.#flags,
          this.#paint,
          credentials,
        ),
      );
    this.showStatus();
  }

  /** An isolated member starts one pre-vote after another. Show only the first. */
  #isRepeated({ memberName, type }: ServiceEvent): boolean {
    const repeated = type === "preVoteStarted" && this.#lastTypes.get(memberName) === type;
    this.#lastTypes.set(memberName, type);
    return repeated;
  }

  showStatus(): void {
    if (!this.#serving || this.#follower === null) return;
    if (this.#screen.live) return this.#screen.setBlock(statusLines(this.#follower.nodes(), this.#paint));
    if (this.#printTimer === null) this.#printTimer = setTimeout(() => this.#printChanged(), COLLECT_MS).unref();
  }

  #printChanged(): void {
    this.#printTimer = null;
    const nodes = this.#follower?.nodes() ?? [];
    const changed = nodes.filter((node) => this.#digests.get(node.name) !== statusDigest(node));
    for (const node of changed) this.#digests.set(node.name, statusDigest(node));
    this.#screen.print(changed.map((node) => statusLine(node, this.#paint)));
  }
}
