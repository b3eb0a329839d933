import type { Limits } from "../../paxos/interface.ts";
import type { ConfigurationChange } from "../../paxos/configuration-change.ts";
import { readCondition } from "./conditions.ts";
import { describePayload } from "./describe.ts";
import { memberIdOf, memberInfo, ballotName, MAX_SCENARIO_MEMBERS, valueName } from "./names.ts";
import { elect, enrol, run, write } from "./run.ts";
import type { Stage } from "./stage.ts";
import { type Detail, DETAILS } from "./trace.ts";
import type { Words } from "./words.ts";

export type Action = (stage: Stage, words: Words) => void;

/** All commands of a script except `repeat`. */
export const COMMANDS: Readonly<Record<string, Action>> = {
  cluster,
  elect,
  enrol,
  run,
  write,
  status,
  pending,
  log,
  campaign: (stage, words) => words.members().forEach((member) => stage.cluster.input(member, { type: "campaign" })),
  propose: (stage, words) => void stage.cluster.propose(words.member(), words.rest()),
  read: (stage, words) => void stage.cluster.read(words.member()),
  transfer: (stage, words) => transfer(stage, words, false),
  resign: (stage, words) => transfer(stage, words, true),
  tick,
  draw,

  deliver,
  drop: (stage, words) => forEach(stage, words, (envelope) => stage.cluster.drop(envelope)),
  duplicate: (stage, words) => forEach(stage, words, (envelope) => stage.cluster.duplicate(envelope)),
  hold: (stage, words) => stage.cluster.network.hold(words.selector()),
  release: (stage, words) => stage.cluster.network.release(words.more ? words.selector() : null),
  partition,
  cut: (stage, words) => {
    while (words.more) for (const [from, to] of words.directions()) stage.cluster.network.cut(from, to);
  },
  heal: (stage) => stage.cluster.network.heal(),
  link,
  flap,

  add: (stage, words) => {
    const member = words.member();
    change(stage, words, { type: "addLearner", member: memberInfo(member) });
  },
  promote: (stage, words) => {
    const memberId = memberIdOf(words.member());
    const replaces = words.skip("replaces") ? memberIdOf(words.member()) : null;
    change(stage, words, { type: "promote", memberId, replaces });
  },
  remove: (stage, words) => change(stage, words, { type: "remove", memberId: memberIdOf(words.member()) }),
  join: (stage, words) => words.members().forEach((member) => stage.cluster.join(member)),
  losedisk: (stage, words) => words.members().forEach((member) => stage.cluster.loseDisk(member)),

  disk: (stage, words) => {
    const members = words.members();
    const mode = words.word("manual or automatic");
    if (mode !== "manual" && mode !== "automatic") throw words.error(`a disk is manual or automatic, not ${mode}`);
    for (const number of members) {
      const { disk } = stage.cluster.member(number);
      disk.automatic = mode === "automatic";
    }
  },
  sync: (stage, words) => {
    const member = words.member();
    if (words.more) stage.cluster.sync(member, words.number("a number of records"));
    else stage.cluster.sync(member);
  },
  syncfail: (stage, words) => stage.cluster.input(words.member(), { type: "fenced" }),
  diskfull: (stage, words) => stage.cluster.input(words.member(), { type: "diskFull" }),
  diskfree: (stage, words) => stage.cluster.input(words.member(), { type: "diskFree" }),
  crash: (stage, words) => words.members().forEach((member) => stage.cluster.crash(member)),
  kill,
  restart: (stage, words) => words.members().forEach((member) => stage.cluster.restart(member)),
  snapshot: (stage, words) => stage.cluster.snapshot(words.member()),
  snapshots: (stage, words) => {
    const mode = words.word("manual or automatic");
    if (mode !== "manual" && mode !== "automatic") throw words.error(`snapshots are manual or automatic, not ${mode}`);
    stage.cluster.automaticSnapshots = mode === "automatic";
  },
  install: (stage, words) => {
    const to = words.member();
    if (!words.skip("from")) throw words.error("from is missing");
    stage.cluster.install(to, words.member());
  },

  expect: (stage, words) => {
    const instead = readCondition(words)(stage);
    if (instead !== null) throw words.error(`expectation not met: ${instead}`);
  },
  mark: (stage) => {
    stage.elections = 0;
  },
  show: (stage, words) => {
    const detail = words.word("how much");
    if (!DETAILS.includes(detail as Detail)) throw words.error(`show needs one of ${DETAILS.join(", ")}`);
    stage.trace.detail = detail as Detail;
  },
};

const LIMIT_WORDS: Readonly<Record<string, keyof Limits>> = {
  retained: "retainedLogBytes",
  message: "maxMessageBytes",
  inflight: "maxInflightBytes",
  unchosen: "maxUnchosenBytes",
};

/**
 * `cluster 3 spare=2 seed=7 retained=0 message=100`: members 1 to 3 with empty disks, and 4 and 5 that can join later.
 * `retained` and `message` are limits in bytes.
 */
function cluster(stage: Stage, words: Words): void {
  if (stage.hasCluster) throw words.error("the cluster already exists");
  const size = words.number("a number of members");
  let spare = 0;
  if (size < 1 || size > MAX_SCENARIO_MEMBERS) throw words.error(`a cluster has 1 to ${MAX_SCENARIO_MEMBERS} members`);
  const limits: Partial<Record<keyof Limits, number>> = {};
  let seed = 1;
  while (words.more) {
    const [key, value] = words.word("a setting").split("=") as [string, string | undefined];
    const limit = LIMIT_WORDS[key];
    if (value === undefined || !/^\d+$/.test(value)) throw words.error(`${key} needs a number`);
    if (key === "seed") seed = Number(value);
    else if (key === "spare") spare = Number(value);
    else if (limit !== undefined) limits[limit] = Number(value);
    else throw words.error(`unknown cluster setting ${key}`);
  }
  if (size + spare > MAX_SCENARIO_MEMBERS)
    throw words.error(`a cluster has at most ${MAX_SCENARIO_MEMBERS} members, spare ones included`);
  stage.build({ size, spare, seed, limits });
}

/**
 * `… via 1 planned 5 force`: the member to ask, the slot of the configuration that the plan is based on, and whether to
 * proceed without a live quorum.
 */
function change(stage: Stage, words: Words, wanted: ConfigurationChange): void {
  if (!words.skip("via")) throw words.error("via is missing");
  const member = words.member();
  const plannedFrom = words.skip("planned") ? words.number("a slot") : null;
  stage.cluster.change(member, wanted, { plannedFrom, force: words.skip("force") });
}

/** `kill 1,2`: only the process dies, so the operating system still writes the unsynced records to disk. */
function kill(stage: Stage, words: Words): void {
  for (const member of words.members()) stage.cluster.crash(member, stage.cluster.member(member).disk.unsynced.length);
}

/**
 * `transfer 1 2`: member 1 hands over to member 2. Without a second member it picks one. `resign 1 2` is the same for a
 * leader that is about to stop.
 */
function transfer(stage: Stage, words: Words, stopping: boolean): void {
  const from = words.member();
  const target = words.more ? memberIdOf(words.member()) : null;
  stage.cluster.input(from, { type: "transferLeadership", target, stopping });
}

/**
 * `tick 2,3 400`: 400 ms pass for these members only. `tick all 400`: for all members. Delivers nothing. The duration
 * defaults to one tick.
 */
function tick(stage: Stage, words: Words): void {
  const { cluster: all } = stage;
  const members = words.skip("all") ? null : words.members();
  const ticks = words.more ? Math.ceil(words.number("a time in milliseconds") / all.tickMs) : 1;
  for (let count = 0; count < ticks; count++) {
    if (members === null) all.tickAll();
    else for (const member of members) all.tick(member);
  }
}

/**
 * `draw 2,3 0.9`: all random draws of these members return 0.9 from now on. `draw all …` sets all members. `draw 2
 * random` restores random draws.
 */
function draw(stage: Stage, words: Words): void {
  const { members } = stage.cluster;
  const chosen = words.skip("all") ? members.map(({ number }) => number) : words.members();
  const drawn = words.skip("random") ? null : Number(words.word("a number from 0 to 1"));
  if (drawn !== null && !(drawn >= 0 && drawn < 1)) throw words.error("a draw must be at least 0 and below 1");
  for (const member of chosen) stage.cluster.member(member).fixedDraw = drawn;
}

/** `deliver 3 drop=2`: delivers the messages that are in flight now. The replies to them stay in flight. */
function deliver(stage: Stage, words: Words): void {
  let dropFrom: number[] = [];
  const selector = words.selector((members) => (dropFrom = members));
  for (const envelope of stage.cluster.network.select(selector)) {
    if (dropFrom.includes(envelope.from)) stage.cluster.drop(envelope);
    else stage.cluster.deliver(envelope);
  }
}

function forEach(
  stage: Stage,
  words: Words,
  action: (envelope: ReturnType<typeof stage.cluster.network.select>[number]) => void,
): void {
  const { network } = stage.cluster;
  const selector = words.selector();
  for (const envelope of network.select(selector, { ignoreHolds: selector.held === undefined })) action(envelope);
}

/** `partition 1,2|3,4,5`: cuts all paths between the groups. */
function partition(stage: Stage, words: Words): void {
  const groups = words
    .word("groups like 1,2|3")
    .split("|")
    .map((group) => group.split(",").map(Number));
  const known = stage.cluster.members.map(({ number }) => number);
  if (groups.flat().some((member) => !known.includes(member))) throw words.error("the groups contain unknown members");
  for (const from of groups) {
    for (const to of groups) if (from !== to) for (const a of from) for (const b of to) stage.cluster.network.cut(a, b);
  }
}

/** `link down 1 2` closes one link, `link down 1` all links of member 1. Unlike after `cut`, both ends notice. */
function link(stage: Stage, words: Words): void {
  const direction = words.word("up or down");
  if (direction !== "up" && direction !== "down") throw words.error(`a link goes up or down, not ${direction}`);
  const member = words.member();
  const others = words.more ? words.members() : stage.cluster.members.map(({ number }) => number);
  for (const other of others) if (other !== member) stage.cluster.link(member, other, direction === "up");
}

/** `flap 1-2 50`: from now on this link closes or opens every 50 ms. `flap off` stops and opens all flapping links. */
function flap(stage: Stage, words: Words): void {
  if (words.skip("off")) {
    for (const { a, b } of stage.flapping) stage.cluster.link(a, b, true);
    stage.flapping = [];
    return;
  }
  const [[a, b] = [0, 0]] = words.directions();
  const everyMs = words.number("a time in milliseconds");
  if (everyMs === 0 || everyMs % stage.cluster.tickMs !== 0)
    throw words.error(`the time must be a multiple of ${stage.cluster.tickMs} ms`);
  stage.flapping = [...stage.flapping, { a, b, everyMs }];
}

/** Prints one line per member. */
function status({ cluster: { members }, trace }: Stage): void {
  for (const member of members) {
    if (!member.running) {
      trace.line(
        `${member.number} ${member.exists ? "down" : member.bootstrapped ? "lost its disk" : "has not joined"}`,
      );
      continue;
    }
    const { role, ready, ballot, chosenThrough, lastSlot, snapshotSlot } = member.status();
    const waits = role === "leader" && !ready ? " (not serving yet)" : "";
    const parts = [
      `${role}${waits}`,
      `promised ${ballotName(ballot)}`,
      `log to ${lastSlot}`,
      `chosen ≤ ${chosenThrough}`,
    ];
    if (snapshotSlot > 0) parts.push(`snapshot ${snapshotSlot}`);
    trace.line(`${member.number} ${parts.join(", ")}; applied ${member.replica.commands.join(",") || "nothing"}`);
  }
}

/** Prints the messages in flight. */
function pending({ cluster: { network }, trace }: Stage): void {
  for (const envelope of network.inFlight) {
    trace.line(
      `in flight ${envelope.from}→${envelope.to} ${describePayload(envelope.payload)}${network.isHeld(envelope) ? " (held)" : ""}`,
    );
  }
}

/** Prints the contents of a member's disk. */
function log(stage: Stage, words: Words): void {
  const { number, disk } = stage.cluster.member(words.member());
  const entries = [...disk.entries.values()].sort((a, b) => a.slot - b.slot);
  const texts = entries.map(
    (entry) =>
      `${entry.slot}=${valueName(entry.value)} ${entry.learned ? "learned" : `at ${ballotName(entry.ballot)}`}`,
  );
  stage.trace.line(`disk of ${number}: promised ${ballotName(disk.promised)}; ${texts.join(", ") || "no slots"}`);
}
