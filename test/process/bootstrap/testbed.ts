import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { SynodClient } from "../../../src/index.ts";
import type { LocalNode } from "../../../src/local/local-node.ts";
import { findPorts, HOST } from "../../../src/local/ports.ts";
import { Program } from "../../harness/program.ts";
import { temporaryDirectory } from "../../etcd/command/machine.ts";
import { until } from "../../harness/process/cluster.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";

/** A response of etcd's JSON gateway. */
export interface EtcdAnswer {
  readonly header?: { readonly revision: string };
  readonly result?: EtcdAnswer;
  readonly [field: string]: unknown;
}

/** A directory and some addresses, at which one cluster follows another. Everything ends with the test. */
export class Testbed {
  readonly directory = temporaryDirectory();
  /** The addresses of the members a, b and c, and of etcd's API on a. */
  readonly at: Record<"a" | "b" | "c" | "etcd", string>;
  /** The token of the last login. */
  token = "";
  /** A time before which the cluster did not serve. */
  startedMs = 0;
  readonly #members: Program[] = [];
  /** The processes that `synod dev` has started. */
  readonly #nodes: number[] = [];

  constructor(ports: readonly number[]) {
    const [a = "", b = "", c = "", etcd = ""] = ports.map((port) => `127.0.0.1:${port}`);
    this.at = { a, b, c, etcd };
  }

  start(line: string): Program {
    const words = line.split(/\s+/).flatMap((word) => (word === "synod" ? SYNOD : word));
    const program = new Program(words, { SYNOD_ENDPOINT: `http://${this.at.a}` }, this.directory);
    onTestFinished(async () => {
      program.child.kill("SIGKILL");
      await program.ended;
    });
    return program;
  }

  async run(line: string): Promise<string> {
    const program = this.start(line);
    expect(await program.ended, program.output).toBe(0);
    return program.output.trim();
  }

  /** Starts members, and waits until they serve. */
  async serve(...lines: string[]): Promise<void> {
    this.startedMs = performance.now();
    this.#members.push(...lines.map((line) => this.start(line)));
    await until("the cluster serves", async () => {
      const response = await fetch(`http://${this.at.etcd}/readyz`).catch(() => null);
      return response?.ok === true ? null : this.#members.map(({ output }) => output).join("\n");
    });
  }

  /** `synod dev` chooses the port of etcd's API by itself. */
  async serveDev(line: string): Promise<void> {
    const manager = this.start(line);
    this.#members.push(manager);
    await manager.says(/etcdctl --endpoints/);
    const { nodes } = JSON.parse(readFileSync(join(this.directory, "a/cluster.json"), "utf8")) as {
      nodes: LocalNode[];
    };
    this.#nodes.push(...nodes.flatMap(({ pid }) => pid ?? []));
    onTestFinished(() => this.kill());
    this.at.etcd = new URL(nodes[0]?.etcd ?? "").host;
    await this.serve();
  }

  /** A cluster that has inherited its users refuses the first steps. */
  async logIn(): Promise<void> {
    const root = { name: "root", password: "secret" };
    this.token = "";
    await this.etcd("auth/user/add", root);
    await this.etcd("auth/user/grant", { user: "root", role: "root" });
    await this.etcd("auth/enable", {});
    const answer = await this.etcd("auth/authenticate", root);
    expect(answer).toHaveProperty("token");
    this.token = answer["token"] as string;
  }

  freeze(): void {
    for (const { child } of this.#members) child.kill("SIGSTOP");
    for (const pid of this.#nodes) process.kill(pid, "SIGSTOP");
  }

  async kill(): Promise<void> {
    for (const pid of this.#nodes.splice(0)) process.kill(pid, "SIGKILL");
    for (const { child } of this.#members) child.kill("SIGKILL");
    await Promise.all(this.#members.splice(0).map(({ ended }) => ended));
    const port = Number(this.at.a.split(":")[1]);
    await until("the port is free", async () => ((await findPorts(HOST, [port]))[0] === port ? null : "it is taken"));
  }

  loseData(): void {
    for (const name of ["a", "b", "c"]) rmSync(join(this.directory, name), { recursive: true, force: true });
  }

  client(): SynodClient {
    const client = new SynodClient({ endpoints: [this.at.a], timeoutMs: 200_000 });
    client.on("warning", () => {});
    // After a failure, a function may still hold its lock. A drain would wait for it.
    onTestFinished(() => client.close({ timeoutMs: 0 }));
    return client;
  }

  http(path: string, method = "GET", headers: Record<string, string> = {}): Promise<Response> {
    return fetch(`http://${this.at.a}/v1/${path}`, { method, headers: { ...headers, connection: "close" } });
  }

  etcdStream(path: string, body: object, token = this.token): Promise<Response> {
    const headers = { connection: "close", ...(token !== "" && { authorization: token }) };
    return fetch(`http://${this.at.etcd}/v3/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
  }

  async etcd(path: string, body: object, token = this.token): Promise<EtcdAnswer> {
    return (await this.etcdStream(path, body, token)).json() as Promise<EtcdAnswer>;
  }
}
