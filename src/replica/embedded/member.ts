import type { SynodError } from "../../base/errors/synod-error.ts";
import { requireMemberPlatform } from "../../base/system/platform.ts";
import { SynodClient } from "../../client/client.ts";
import type { CloseOptions } from "../../client/options.ts";
import { parsePeers } from "../../engine/bootstrap/peer-list.ts";
import { MemberThread } from "./member-thread.ts";
import { type MemberOptions, readOptions } from "./options.ts";

/** A member of a cluster that runs inside this process. It keeps the process alive until it is closed. */
export class Member implements AsyncDisposable {
  /** A client of the cluster. It tries this member first, and fails over to the others. */
  readonly client: SynodClient;
  /** Resolves if the member's thread dies, if it stays fenced, or if the cluster has removed it. It never rejects. */
  readonly failed: Promise<SynodError>;
  readonly #thread: MemberThread;

  /** @internal */
  static async start(threadMain: string, options: MemberOptions): Promise<Member> {
    requireMemberPlatform("startMember");
    const given = readOptions(options);
    const peers = parsePeers(given.peers);
    const thread = new MemberThread(threadMain, given);
    try {
      const own = (await thread.started()).replace(/\/\/(\[::\]|0\.0\.0\.0):/, "//127.0.0.1:");
      const others = peers.filter(({ name }) => name !== given.name).map(({ address }) => address);
      void thread.failed.then((error) => process.emitWarning(error));
      const { key, tracer } = options;
      return new Member(thread, new SynodClient({ endpoints: [own, ...others], credentials: { key }, tracer }));
    } catch (error) {
      await thread.stop();
      throw error;
    }
  }

  private constructor(thread: MemberThread, client: SynodClient) {
    this.client = client;
    this.failed = thread.failed;
    this.#thread = thread;
  }

  /**
   * Drains and closes the client, as its `close` does. Then the member hands over and stops. Its data stays. An outage
   * never rejects the call.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    await this.client.close(options);
    await this.#thread.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
