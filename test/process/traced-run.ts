import { join } from "node:path";
import { expect } from "vitest";
import type { MemberId } from "../../src/paxos/ids.ts";
import { MAIN } from "../harness/paths.ts";
import { fileWith, type TestCluster } from "../harness/process/cluster.ts";
import { Program } from "../harness/program.ts";
import { isComplete, parseTrace, straceWrapper, type SystemCall } from "./strace.ts";

/** The system calls of one process, from its start to its orderly end. */
export interface Traced {
  readonly calls: readonly SystemCall[];
  /** Null for a command. The boots of a member share one object. */
  readonly member: TracedMember | null;
}

export interface TracedMember {
  readonly directory: string;
  readonly memberId: MemberId;
}

/** A cluster under strace, with the traces of the processes that have ended. */
export class TracedRun {
  readonly cluster: TestCluster;
  readonly processes: Traced[] = [];
  readonly #members = new Map<string, TracedMember>();

  constructor(cluster: TestCluster) {
    this.cluster = cluster;
  }

  get calls(): SystemCall[] {
    return this.processes.flatMap(({ calls }) => calls);
  }

  async stop(name: string): Promise<void> {
    const { pid } = this.cluster.node(name);
    const { id } = await this.cluster.status(name);
    const member = this.#members.get(name) ?? { directory: this.cluster.dataDir(name), memberId: id as MemberId };
    this.#members.set(name, member);
    await this.cluster.stop(name);
    await this.#read(pid, member);
  }

  async synod(...args: string[]): Promise<void> {
    const program = new Program([...straceWrapper(16), process.execPath, MAIN, ...args], {
      SYNOD_TEST_DIR: this.cluster.directory,
    });
    expect(await program.ended, program.output).toBe(0);
    await this.#read(program.child.pid, null);
  }

  async #read(pid: number | null | undefined, member: TracedMember | null): Promise<void> {
    const path = join(this.cluster.directory, `${pid}.trace`);
    const trace = await fileWith(path, "the end of the trace", (text) => isComplete(text, pid ?? 0));
    this.processes.push({ calls: parseTrace(trace), member });
  }
}
