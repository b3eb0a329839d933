import { afterEach } from "vitest";
import { Member, type MemberOptions } from "./member.ts";

/** Creates members for one test file, and stops them after each test. */
export function startedMembers(): { member(options: MemberOptions): Promise<Member>; stopLater(member: Member): void } {
  const members: Member[] = [];
  afterEach(async () => {
    await Promise.all(members.splice(0).map((one) => one.stop()));
  });
  return {
    /** Creates a member that listens and dials. */
    member: async (options) => {
      const made = await Member.listening(options);
      members.push(made);
      made.transport.start();
      return made;
    },
    stopLater: (member) => void members.push(member),
  };
}
