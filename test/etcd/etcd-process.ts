import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { freePorts } from "../harness/free-ports.ts";

const HOST = "127.0.0.1";

/** The version of the `etcd` on PATH, or null if there is none. */
export function findEtcd(): string | null {
  const { stdout } = spawnSync("etcd", ["--version"], { encoding: "utf8" });
  return /etcd Version: (\S+)/.exec(stdout ?? "")?.[1] ?? null;
}

export interface EtcdOptions {
  readonly scheme?: "http" | "https";
  /** Extra flags, without their dashes. They replace the defaults. */
  readonly flags?: Readonly<Record<string, string>>;
}

/** One etcd member with an empty store. It does not sync its disk, because it never restarts. */
export class EtcdProcess {
  readonly url: string;
  readonly #directory: string;
  readonly #child: ChildProcess;

  static async start({ scheme = "http", flags }: EtcdOptions = {}): Promise<EtcdProcess> {
    const [client, peer] = (await freePorts(2)) as [number, number];
    const etcd = new EtcdProcess(`${scheme}://${HOST}:${client}`, `http://${HOST}:${peer}`, flags);
    await etcd.#isReady();
    return etcd;
  }

  private constructor(url: string, peerUrl: string, moreFlags: EtcdOptions["flags"]) {
    this.url = url;
    this.#directory = mkdtempSync(join(tmpdir(), "synod-etcd-"));
    const flags = {
      name: "e1",
      "data-dir": this.#directory,
      "listen-client-urls": url,
      "advertise-client-urls": url,
      "listen-peer-urls": peerUrl,
      "initial-advertise-peer-urls": peerUrl,
      "initial-cluster": `e1=${peerUrl}`,
      "unsafe-no-fsync": "true",
      "bcrypt-cost": "4",
      ...moreFlags,
    };
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    this.#child = spawn("etcd", args, { stdio: ["ignore", "ignore", "pipe"] });
  }

  /** Reads its log to the end, because etcd would block on a full pipe. */
  #isReady(): Promise<void> {
    return new Promise((resolve, reject) => {
      const log = createInterface({ input: this.#child.stderr as NodeJS.ReadableStream });
      log.on("line", (line) => line.includes("ready to serve client requests") && resolve());
      this.#child.once("exit", () => reject(new Error("etcd ended before it was ready")));
    });
  }

  async stop(): Promise<void> {
    const exited = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await exited;
    rmSync(this.#directory, { recursive: true });
  }
}
