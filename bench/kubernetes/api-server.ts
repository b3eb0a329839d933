import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { json, text } from "node:stream/consumers";
import { createCa, issueServerCertificate } from "../../src/security/certificates/issue.ts";
import { freePorts } from "../../tools/harness/free-ports.ts";
import { waitFor } from "../systems/wait.ts";

const HOST = "127.0.0.1";
const START_MS = 600_000;
const LOG_CHARACTERS = 4000;

/** A `kube-apiserver` without controllers or nodes, and a client for it. */
export class ApiServer {
  readonly etcdUrls: readonly string[];
  readonly #folder: string;
  readonly #token = randomUUID();
  #agent = new Agent();
  #port = 0;
  #child: ChildProcess | undefined;

  constructor(etcdUrls: readonly string[], folder: string) {
    this.etcdUrls = etcdUrls;
    this.#folder = folder;
    process.on("exit", () => this.#child?.kill("SIGKILL"));
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  async start(): Promise<void> {
    const ca = await createCa("bench");
    const { cert, key } = await issueServerCertificate(ca, [HOST]);
    [this.#port = 0] = await freePorts(1);
    this.#agent = new Agent({ ca: ca.cert, keepAlive: true });
    const child = spawn("kube-apiserver", this.#flags(cert, key), { stdio: ["ignore", "ignore", "pipe"] });
    await once(child, "spawn");
    this.#child = child;
    let log = "";
    child.stderr.on("data", (chunk: Buffer) => (log = `${log}${chunk}`.slice(-LOG_CHARACTERS)));
    const ready = await waitFor("starting kube-apiserver", START_MS, async () => {
      if ((child.exitCode ?? child.signalCode) !== null) return false;
      await text(await this.open("GET", "/readyz"));
      await this.call("GET", "/api/v1/namespaces/default");
      return true;
    });
    if (!ready) throw new Error(`kube-apiserver exited:\n${log}`);
  }

  async stop(): Promise<void> {
    this.#agent.destroy();
    if (this.#child?.kill("SIGKILL")) await once(this.#child, "exit");
  }

  async call<T>(method: string, path: string, body?: object): Promise<T> {
    return (await json(await this.open(method, path, body))) as T;
  }

  /** Returns the response with its body unread. Throws if it is an error. */
  async open(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const headers = { authorization: `Bearer ${this.#token}`, "content-type": "application/json" };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: HOST, port: this.#port, agent: this.#agent, method, path, headers }, resolve)
        .on("error", reject)
        .end(JSON.stringify(body));
    });
    if ((response.statusCode ?? 0) >= 300) throw new Error(`${method} ${path} failed: ${await text(response)}`);
    return response;
  }

  #flags(cert: string, key: string): string[] {
    const file = (name: string, content: string): string => {
      const path = join(this.#folder, name);
      writeFileSync(path, content, { mode: 0o600 });
      return path;
    };
    const certFile = file("api-server.crt", cert);
    const keyFile = file("api-server.key", key);
    return Object.entries({
      "etcd-servers": this.etcdUrls.join(","),
      "bind-address": HOST,
      "advertise-address": HOST,
      "secure-port": this.#port,
      "endpoint-reconciler-type": "none",
      "tls-cert-file": certFile,
      "tls-private-key-file": keyFile,
      "token-auth-file": file("tokens.csv", `${this.#token},bench,bench,system:masters\n`),
      "authorization-mode": "RBAC",
      "service-account-issuer": "https://kubernetes.default.svc",
      "service-account-key-file": certFile,
      "service-account-signing-key-file": keyFile,
      "service-cluster-ip-range": "10.0.0.0/24",
      // No controller creates the default ServiceAccount.
      "disable-admission-plugins": "ServiceAccount",
    }).map(([name, value]) => `--${name}=${value}`);
  }
}
