import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { SynodClient } from "../../src/index.ts";
import { NAMES } from "../fixtures/members.ts";
import { freePorts } from "../harness/free-ports.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import type { SeparateMembers } from "../harness/process/separate-members.ts";
import { Program } from "../harness/program.ts";
import { ca, secret, SecureCluster, TLS_PEM } from "../security/access/secure-cluster.ts";
import type { Build } from "./builds.ts";

/** The access rules for the token that `client` and `command` send. */
export const RULES = [
  { token: "all", may: "write" },
  { token: "all", may: "backup" },
] as const;

/**
 * The members `NAMES` on loopback, each of which can run any build. They keep their ports, share one key directory, and
 * end with the test.
 */
export class MixedCluster {
  /** Writes the key directory, and calls members with the cluster key. */
  readonly security: SecureCluster;
  readonly members: SeparateMembers;
  readonly #ports: readonly number[];
  readonly #credentials: string | undefined;

  private constructor(security: SecureCluster, ports: readonly number[], credentials: string | undefined) {
    this.security = security;
    this.members = security.members;
    this.#ports = ports;
    this.#credentials = credentials;
  }

  /**
   * Starts no member, and writes no `access.json`. With `tls`, the members get a certificate, and `client` and
   * `command` send the token `all`.
   */
  static async create({ tls }: { readonly tls: boolean }): Promise<MixedCluster> {
    const security = await SecureCluster.create(tls ? { "tls.pem": TLS_PEM } : {});
    onTestFinished(() => security.members.remove());
    const credentials = join(security.members.directory, "credentials");
    mkdirSync(credentials);
    writeFileSync(join(credentials, "ca.crt"), ca.cert);
    writeFileSync(join(credentials, "token"), secret("all"));
    return new MixedCluster(security, await freePorts(2 * NAMES.length), tls ? credentials : undefined);
  }

  address(name: string): string {
    return `127.0.0.1:${this.#ports[NAMES.indexOf(name)]}`;
  }

  /** The URL of a member's etcd port, which has no TLS. */
  etcd(name: string): string {
    return `http://127.0.0.1:${this.#ports[NAMES.length + NAMES.indexOf(name)]}`;
  }

  /** The flags that `synod node` and `synod backup restore` share, besides `--name` and `--data`. */
  get flags(): string[] {
    const peers = NAMES.map((name) => `${name}=${this.address(name)}`);
    return ["--peers", peers.join(), "--key-dir", this.security.keyDir];
  }

  /** Starts a member that is not running, and resolves once it listens. */
  async #launch(build: Build, name: string, flags: readonly string[] = []): Promise<void> {
    await this.members.launch(name, this.address(name), {
      entry: [...build.synod, "node"],
      nodeOptions: [...this.flags, "--etcd-listen", this.etcd(name), ...flags],
    });
  }

  /** Starts all members that are not running, which `names` must list. Resolves once all are ready and linked. */
  async start(build: Build, names: readonly string[] = NAMES, flags: readonly string[] = []): Promise<void> {
    await Promise.all(names.map((name) => this.#launch(build, name, flags)));
    await this.security.untilAll(
      ({ health, configuration, peers }) =>
        health.ready && configuration.voters.length === NAMES.length && peers.every(({ link }) => link === "up"),
    );
  }

  /** A client of that build, which is closed when the test ends, even if it holds a lock. */
  client(build: Build, names: readonly string[] = NAMES): SynodClient {
    const endpoints = names.map((name) => this.address(name));
    const client = new build.SynodClient({ endpoints, credentials: this.#credentials, timeoutMs: STEP_TIMEOUT_MS });
    client.on("warning", () => {});
    onTestFinished(() => client.close({ timeoutMs: 1 }));
    return client;
  }

  /** Starts a command of that build in the members' directory, with their endpoints in its environment. */
  command(build: Build, ...args: string[]): Program {
    const env = {
      SYNOD_ENDPOINT: NAMES.map((name) => this.address(name)).join(),
      ...(this.#credentials && { SYNOD_CREDENTIALS: this.#credentials }),
    };
    const program = new Program([...build.synod, ...args], env, this.members.directory);
    onTestFinished(() => void program.child.kill("SIGKILL"));
    return program;
  }

  /** The same as `command`, but waits for its end. Returns what it printed, and throws if it failed. */
  async run(build: Build, ...args: string[]): Promise<string> {
    const program = this.command(build, ...args);
    const code = await program.ended;
    if (code !== 0) throw new Error(`synod ${args.join(" ")} ended with ${code}:\n${program.output}`);
    return program.output.trim();
  }
}
