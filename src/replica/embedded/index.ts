/// <reference lib="esnext.disposable" preserve="true" />
import { extname, join } from "node:path";
import { Member } from "./member.ts";
import type { MemberOptions } from "./options.ts";

export type { Member, MemberOptions };

/** Runs a member in a worker thread. Resolves once it listens, which can be before its peers have started. */
export function startMember(options: MemberOptions): Promise<Member> {
  return Member.start(join(import.meta.dirname, `thread-main${extname(import.meta.filename)}`), options);
}
