import { describe, expect, it, vi } from "vitest";
import type { ServiceEvent, Status } from "../../../src/api/service.ts";
import { memberId } from "../../../src/paxos/ids.ts";
import {
  coloured,
  eventLine,
  plain,
  statusDigest,
  statusLine,
  statusLines,
  usageLines,
  type ViewNode,
} from "../../../src/local/dev/dev-view.ts";
import { cut, Screen } from "../../../src/local/dev/screen.ts";

const id = memberId("0123456789abcdef0123456789abcdef");
const ballot = { round: 3, memberName: "n2", memberId: id };
const status: Status = {
  name: "n1",
  id: id,
  cluster: id,
  role: "follower",
  leader: "n2",
  ballot,
  chosen: 120,
  leaderChanges: 1,
  applied: 119,
  revision: 42,
  health: { live: true, ready: true, reason: "ok" },
  configuration: { voters: [], learners: [] },
  fence: null,
  keys: [],
  security: {
    clients: "Open",
    access: null,
    tls: null,
    ca: null,
    certificateExpiresMs: null,
    lastPlainRequestMs: null,
    problems: [],
  },
  diskFull: false,
  refusals: [],
  cpuThrottled: 0,
  version: "1",
  stateVersion: 2,
  machine: "store",
  newestStateVersion: 2,
  peers: [
    { name: "n2", id: id, address: "127.0.0.1:1", link: "up", refused: null },
    { name: "n3", id: id, address: "127.0.0.1:2", link: "dialing", refused: null },
  ],
};
const node: ViewNode = { name: "n1", pid: 5, url: "http://127.0.0.1:7001", state: "running", status };
const event = (type: string, fields: object = {}): ServiceEvent => ({
  id: 1,
  timeMs: 0,
  memberName: "n1",
  type,
  ...fields,
});
const sentence = (type: string, fields: object = {}): string | undefined =>
  eventLine(event(type, fields), plain)?.replace(/^[\d:.]+ +n1 +/, "");

describe("a node's status line", () => {
  it("shows name, state, role, ballot, slots, revision, links and address", () => {
    expect(statusLine(node, plain).split(/ {2,}/)).toEqual([
      "n1",
      "running",
      "follower",
      "3.1039",
      "120",
      "119",
      "42",
      "1/2",
      "http://127.0.0.1:7001",
    ]);
  });

  it("shows dashes for a node that is not running, and `no answer` for one that does not answer", () => {
    expect(statusLine({ ...node, state: "paused", status: null }, plain)).toMatch(
      /^n1 +paused +- +- +- +- +- +- +http/,
    );
    expect(statusLine({ ...node, status: null }, plain)).toMatch(/^n1 +running +no answer/);
  });

  it("shows a member that is not bootstrapped", () => {
    expect(statusLine({ ...node, status: { ...status, cluster: null } }, plain)).toContain("notBootstrapped");
  });

  it.each(["learner", "removed"] as const)("shows a member that is %s", (role) => {
    expect(statusLine({ ...node, status: { ...status, role } }, plain)).toMatch(new RegExp(`^n1 +running +${role} `));
  });

  it("lines up with its heading", () => {
    const [head = "", line = ""] = statusLines([node], plain);
    for (const [title, value] of [
      ["STATE", "running"],
      ["BALLOT", "3.1039"],
      ["URL", "http"],
    ] as const) {
      expect(line.indexOf(value)).toBe(head.indexOf(title));
    }
  });

  it("has a digest that ignores the progress of writes", () => {
    expect(statusDigest({ ...node, status: { ...status, chosen: 121, applied: 121, revision: 43 } })).toBe(
      statusDigest(node),
    );
    expect(statusDigest({ ...node, status: { ...status, role: "leader" } })).not.toBe(statusDigest(node));
  });
});

describe("an event's line", () => {
  it("describes each step of an election with its ballot", () => {
    expect(sentence("campaignStarted", { ballot })).toBe("campaigns with ballot 3.1039");
    expect(sentence("promiseGiven", { ballot })).toBe("promises ballot 3.1039 to n2");
    expect(sentence("promiseReceived", { ballot, from: "n3" })).toBe("receives the promise of n3 for ballot 3.1039");
    expect(sentence("electionWon", { ballot, fromSlot: 1 })).toBe("wins the election with ballot 3.1039");
    expect(sentence("leaderReady", { ballot })).toBe("leads with ballot 3.1039 and serves requests");
  });

  it("gives the reason for a lost election and a step-down", () => {
    expect(sentence("electionLost", { ballot, reason: "timeout" })).toBe(
      "loses the election with ballot 3.1039 (no quorum promised in time)",
    );
    expect(sentence("steppedDown", { ballot, reason: "quorumLost" })).toBe(
      "steps down from ballot 3.1039 (cannot reach a quorum)",
    );
  });

  it("says whom a member follows, unless it leads itself", () => {
    expect(sentence("leaderChanged", { ballot, leader: "n2" })).toBe("follows n2 (ballot 3.1039)");
    expect(sentence("leaderChanged", { ballot, leader: null })).toBe("knows no leader");
    expect(sentence("leaderChanged", { ballot, leader: "n1" })).toBeUndefined();
  });

  it("describes a change of members by their names", () => {
    const configuration = { voters: [{ name: "n1" }, { name: "n2" }], learners: [{ name: "n3" }], removed: [] };
    expect(sentence("configurationProposed", { slot: 12, configuration })).toBe(
      "proposes the members n1, n2 and the learner n3 (slot 12)",
    );
    expect(sentence("configurationChanged", { slot: 12, configuration: { ...configuration, learners: [] } })).toBe(
      "now has the members n1, n2 (slot 12)",
    );
    expect(sentence("configurationEntered", { slot: 12 })).toBe(
      "has promises from a quorum of the new members, for all slots above 12",
    );
    expect(sentence("configurationDone", { slot: 12 })).toBe("completes the change of members at slot 12");
    expect(sentence("steppedDown", { ballot, reason: "removed" })).toBe(
      "steps down from ballot 3.1039 (it is no longer a voter)",
    );
  });

  it("skips events of other types", () => {
    expect(sentence("somethingElse")).toBeUndefined();
  });
});

it("prints first steps with the real addresses and flags", () => {
  vi.stubEnv("npm_command", "run");
  const lines = usageLines(
    { name: "n2", url: "http://h:2" },
    "http://h:1",
    { page: "http://h:9", console: "http://h:9/console" },
    " --data x",
    plain,
  ).join("\n");
  expect(lines).toContain("in a browser:\n  http://h:9\n");
  expect(lines).toContain("in the console:\n  http://h:9/console\n");
  expect(lines).toContain("curl -X PUT --data 'hello' http://h:1/v1/kv/greeting");
  for (const command of ["kill leader", "start", "add", "remove leader"])
    expect(lines).toContain(`npx --no-install synod dev ${command} --data x`);
  vi.stubEnv("npm_command", undefined);
  expect(usageLines({ name: "n2", url: "" }, "", { page: "", console: "" }, "", plain)).toContain("  synod dev add");
});

describe("the screen", () => {
  function terminal(
    isTTY: boolean,
    columns = 80,
  ): { isTTY: boolean; columns: number; text: string; write(text: string): void } {
    return {
      isTTY,
      columns,
      text: "",
      write(text) {
        this.text += text;
      },
    };
  }

  it("prints text above the block and redraws the block below it", () => {
    const out = terminal(true);
    const screen = new Screen(out);
    screen.setBlock(["a", "b"]);
    screen.print(["text"]);
    expect(out.text).toBe("a\nb\n\u001b[2A\r\u001b[Jtext\na\nb\n");
  });

  it("redraws the block in place, and only when it changes", () => {
    const out = terminal(true);
    const screen = new Screen(out);
    screen.setBlock(["a"]);
    screen.setBlock(["a"]);
    screen.setBlock(["b"]);
    expect(out.text).toBe("a\n\u001b[1A\r\u001b[Jb\n");
  });

  it("cuts the lines of the block to the terminal's width, so that the cursor moves up by the right number of lines", () => {
    const out = terminal(true, 5);
    new Screen(out).setBlock(["abcdefgh"]);
    expect(out.text).toBe("abcd\n");
  });

  it("prints no block and no escape codes if the output is not a terminal", () => {
    const out = terminal(false);
    const screen = new Screen(out);
    screen.setBlock(["a"]);
    screen.print(["text"]);
    expect(out.text).toBe("text\n");
  });

  it("cuts coloured text and keeps its colour codes", () => {
    expect(cut(coloured("good", "abcdef"), 3)).toBe(coloured("good", "abc"));
  });
});
