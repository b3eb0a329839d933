import { globSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { ArchiveStatus } from "../../../src/engine/cluster/types.ts";
import { SynodClient } from "../../../src/client/client.ts";
import { readBackup } from "../../../src/backup/archive/backup-location.ts";
import { parseFileName, type ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import {
  type ClusterOptions,
  STEP_TIMEOUT_MS,
  type TestCluster,
  until,
  withCluster,
} from "../../harness/process/cluster.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { Program } from "../../harness/program.ts";
import { BUCKET, S3Server } from "../files/s3-server.ts";

/** Runs `synod backup run` until the test ends. Its output is shown if the test fails. */
export function startArchiver(
  archive: string,
  urls: readonly string[],
  flags: readonly string[] = [],
  env = {},
): Program {
  const archiver = new Program([...SYNOD, "backup", "run", archive, "--endpoint", urls.join(), ...flags], env);
  onTestFinished(async ({ task }) => {
    await end(archiver, "SIGKILL");
    if (task.result?.state === "fail") process.stderr.write(archiver.output);
  });
  return archiver;
}

export function end(archiver: Program, signal: NodeJS.Signals = "SIGTERM"): Promise<number | string> {
  archiver.child.kill(signal);
  return archiver.ended;
}

/** A real cluster, a client and an archive. */
export class Archiving {
  readonly cluster: TestCluster;
  readonly archivers: Program[] = [];
  archive: string;
  #writes = 0;
  #client: SynodClient | undefined;

  constructor(cluster: TestCluster) {
    this.cluster = cluster;
    this.archive = join(cluster.directory, "archive");
  }

  get client(): SynodClient {
    return (this.#client ??= new SynodClient({ endpoints: this.cluster.urls, timeoutMs: STEP_TIMEOUT_MS }));
  }

  /** Puts the archive on a real S3 server. */
  async useBucket(): Promise<S3Server> {
    const server = await S3Server.start();
    onTestFinished(() => server.stop());
    server.stubEnvironment();
    this.archive = `s3://${BUCKET}/archive`;
    return server;
  }

  start(flags: readonly string[] = [], env = {}, urls = this.cluster.urls): Program {
    const archiver = startArchiver(this.archive, urls, ["--scratch", this.cluster.directory, ...flags], env);
    this.archivers.push(archiver);
    return archiver;
  }

  /** Returns the revision. */
  async write(bytes = 0, key = "key"): Promise<number> {
    return (await this.client.put(key, String(++this.#writes).padEnd(bytes))).revision;
  }

  async status(): Promise<ArchiveStatus | undefined> {
    return (await this.cluster.status((await this.cluster.leader()).name)).archive;
  }

  until(holds: (status: ArchiveStatus) => unknown): Promise<void> {
    return until(String(holds), async () => {
      const status = await this.status();
      return status !== undefined && holds(status) ? null : String(JSON.stringify(status));
    });
  }

  /** Writes, waits until the cluster calls that archived, and then restores it. */
  async roundTrip(cluster?: string): Promise<void> {
    const written = await this.write();
    await this.until(
      ({ revision, unarchivedMs, error }) => revision === written && unarchivedMs === 0 && error === null,
    );
    await this.expectEnd(written, cluster);
  }

  async expectEnd(revision: number, cluster?: string): Promise<void> {
    const { state } = await readBackup(this.archive, { cluster });
    expect(state.revision).toBe(revision);
    expect(Buffer.from(state.get(Buffer.from("key"))?.value ?? []).toString()).toBe(String(this.#writes));
  }

  files(kind?: ArchiveFile["kind"]): ArchiveFile[] {
    const all = globSync("**", { cwd: this.archive }).flatMap((name) => parseFileName(name) ?? []);
    return all.filter((file) => file.kind === (kind ?? file.kind));
  }
}

export function withArchiving(
  options: Partial<ClusterOptions>,
  body: (site: Archiving) => Promise<void>,
): Promise<void> {
  return withCluster({ nodes: 1, disk: "real", ...options }, async (cluster) => {
    const site = new Archiving(cluster);
    try {
      await body(site);
    } finally {
      await Promise.all([site.client.close(), ...site.archivers.map((archiver) => end(archiver, "SIGKILL"))]);
    }
  });
}
