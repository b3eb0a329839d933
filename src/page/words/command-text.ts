import type { Command } from "../../simulation/scenario/script.ts";
import { isPerson } from "./value-text.ts";

/** Describes a scenario command in one sentence, for readers who do not know the script language. */
export function commandText({ name, words }: Command): string {
  const [first = "", second = ""] = words;
  const tell = SENTENCES[name];
  return tell === undefined ? [name, ...words].join(" ") : tell(first, second, words);
}

type Tell = (first: string, second: string, words: readonly string[]) => string;

const SENTENCES: Readonly<Partial<Record<string, Tell>>> = {
  cluster: (size) => `The cluster starts with ${size} ${size === "1" ? "member" : "members"}.`,
  elect: (member) => `Member ${member} becomes the leader.`,
  enrol: (member) => `Member ${member} joins as a learner.`,
  campaign: (members) => `${namesOf(members)} ${isOne(members) ? "wants" : "want"} to lead.`,
  propose: (member, value, words) =>
    isPerson(value)
      ? `${value} asks member ${member} for the seat.`
      : `A client asks member ${member} to write ${words.slice(1).join(" and ")}.`,
  read: (member) => `A client asks member ${member} for the latest value.`,
  write: (text) => `A client writes ${text} and retries until it succeeds.`,
  crash: (members) => `${namesOf(members)} ${isOne(members) ? "loses" : "lose"} power.`,
  kill: (members) =>
    `${namesOf(members)} ${isOne(members) ? "is" : "are"} killed. The power stays on, so pending writes still reach the disk.`,
  restart: (members) => `${namesOf(members)} ${isOne(members) ? "restarts" : "restart"} from disk.`,
  losedisk: (member) => `Member ${member} loses its disk for good.`,
  sync: (member) => `Member ${member}'s disk finishes writing.`,
  tick: () => "Time passes, and no message arrives.",
  run: () => "Time passes.",
  remove: (member) => `An operator asks the cluster to remove member ${member}.`,
  partition: (groups) => `The network separates ${groups.split("|").map(namesOf).join(" from ").toLowerCase()}.`,
  disk: (members, mode) =>
    mode === "manual"
      ? `${namesOf(members)} ${isOne(members) ? "has a slow disk" : "have slow disks"}. New data waits in memory.`
      : `${namesOf(members)} ${isOne(members) ? "has a fast disk" : "have fast disks"} again.`,
  cut: (_first, _second, paths) => `The network now drops all messages ${paths.map(pathText).join(" and ")}.`,
  link: (state, member) =>
    `Member ${member} ${state === "up" ? "reconnects" : "loses a connection, and both ends notice"}.`,
  flap: (path) =>
    path === "off" ? "The connections are stable again." : `The connection ${pathText(path)} keeps dropping.`,
  duplicate: () => "The network duplicates a message, so it can arrive twice.",
  hold: () => "The network holds these messages back until you deliver or release them.",
  release: () => "The network releases the messages that it held back.",
  add: (member) => `An operator asks the cluster to add member ${member} as a learner.`,
  promote: (member) => `An operator asks the cluster to make member ${member} a voter.`,
  join: (members) => `${namesOf(members)} ${isOne(members) ? "starts" : "start"} for the first time.`,
  transfer: (member) => `An operator asks member ${member} to hand over leadership.`,
  resign: (member) => `Member ${member} is about to stop, so it resigns.`,
  install: (member, _, words) => `Member ${member} receives a snapshot from member ${words.at(-1)}.`,
  syncfail: (member) => `Member ${member}'s disk fails.`,
  diskfull: (member) => `Member ${member}'s disk is full.`,
  diskfree: (member) => `Member ${member}'s disk has free space again.`,
  repeat: (times) => `The same commands repeat ${times} times.`,
  heal: () => "The network works again.",
  snapshot: (member) => `Member ${member} writes a snapshot of its state and truncates its log.`,
};

/** `1>2` is one direction, and `1-2` is both. */
function pathText(path: string): string {
  return path.includes(">") ? `from ${path.replace(">", " to ")}` : `between ${path.replace("-", " and ")}`;
}

function isOne(members: string): boolean {
  return !members.includes(",");
}

/** `Member 1`, or `Members 1, 2 and 3`. */
function namesOf(members: string): string {
  return isOne(members)
    ? `Member ${members}`
    : `Members ${members.replaceAll(",", ", ").replace(/, (\d)$/, " and $1")}`;
}
