/// <reference lib="esnext.disposable" preserve="true" />
import { extname, join } from "node:path";
import { Member } from "./member.ts";
import type { MemberOptions } from "./options.ts";

export type { Member, MemberOptions };

/**
 * Runs a member in a worker thread. Resolves once it listens, which can be before its peers have started.
 *
 * @example
 *   const { NAME = "", PEERS = "", KEY = "" } = process.env;
 *   const member = await startMember({ name: NAME, data: "data", peers: PEERS, key: KEY });
 *   await member.client.put("greeting", "hello");
 *
 * @throws `SYNOD_ERR_BAD_REQUEST` if an option is wrong, the port is taken, or this platform cannot run a member.
 * @throws `SYNOD_ERR_DIRECTORY_LOCKED` if another member uses the data directory.
 */
export function startMember(options: MemberOptions): Promise<Member> {
  return Member.start(join(import.meta.dirname, `thread-main${extname(import.meta.filename)}`), options);
}
