import { expect, it } from "vitest";
import { updateNote } from "../../src/cli/status-command.ts";
import type { PeerStatus, Status } from "../../src/api/service.ts";

const peer = (name: string): PeerStatus => ({ name, id: name, address: "h:1", link: "up", refused: null });
const versions = (stateVersion: number): Status => ({ stateVersion, newestStateVersion: 2 }) as Status;

it("names the members that hold up an update: those with an older release, and those that do not answer", () => {
  const others = [
    { peer: peer("n2"), found: {} },
    { peer: peer("n3"), found: versions(1) },
    { peer: peer("n4"), found: null },
  ];
  expect(updateNote(versions(1), others)).toBe(
    "\nThe update is not complete: new kinds of requests are refused until n2, n4 run the new release.\n",
  );
  expect(updateNote(versions(2), others)).toBe("");
});
