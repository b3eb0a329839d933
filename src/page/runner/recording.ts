import type { PaxosEvent } from "../../paxos/interface.ts";
import type { ValueBytes } from "../../paxos/messages.ts";
import type { ScenarioCluster } from "../../simulation/scenario/cluster.ts";
import type { Cut } from "../pictures/scene.ts";
import { valueName } from "../../simulation/scenario/names.ts";
import { type Envelope, isHeartbeat } from "../../simulation/scenario/network.ts";
import type { Note } from "../../simulation/scenario/notes.ts";
import { Player } from "../../simulation/scenario/player.ts";
import { type Command, ScenarioError, type Script } from "../../simulation/scenario/script.ts";
import { BoxOffice, type Person } from "./box-office.ts";
import { clientText } from "../words/client-text.ts";
import { commandText } from "../words/command-text.ts";
import { type MemberView, viewMember } from "./member-view.ts";
import { type Fate, ofTime, why } from "../words/why.ts";

/** Setup commands, shown as a single step. */
const QUICK: readonly string[] = ["elect", "enrol"];
const CAPTION_MARK = "> ";

/** One sentence that stands for all steps since the command `from`. */
interface Caption {
  readonly from: number;
  readonly text: string;
}

/** A message that is in flight at the end of a frame. */
export interface UnderWay {
  readonly envelope: Envelope;
  /** The frame in which it was sent. */
  readonly sentIn: number;
  readonly held: boolean;
}

/**
 * One step of a recording, and the state after it. A step is either one message that arrived or was lost, or the direct
 * effect of a command. Frames are plain data, and share unchanged parts with the previous frame.
 */
export interface Frame {
  /** The index of the command in the script. */
  readonly command: number;
  readonly message: Envelope | null;
  /** The frame in which the message was sent. */
  readonly sentIn: number;
  readonly fate: Fate | null;
  /** One sentence: why the member did what it did. */
  readonly why: string;
  /** Skipped when stepping, such as a heartbeat that changed nothing. */
  readonly isQuiet: boolean;
  /** The messages to draw. If several frames were collapsed into this one, the last message in each direction. */
  readonly traffic: readonly { readonly envelope: Envelope; readonly fate: Fate }[];
  /** The directions in which the network loses every message. */
  readonly cuts: readonly Cut[];
  readonly members: readonly MemberView[];
  readonly underWay: readonly UnderWay[];
  /**
   * The values in slots 1, 2, 3, … that the checker found chosen on the disks, or that a member applied as chosen.
   * While all rules hold, each slot has one.
   */
  readonly chosen: readonly (readonly string[])[];
  /** A chosen value that a later read has missed. It is null while all rules hold. */
  readonly overlooked: string | null;
  readonly people: readonly Person[];
}

export interface Recording {
  readonly script: Script;
  readonly frames: readonly Frame[];
  readonly failure: ScenarioError | null;
  /** The checker's first finding, if the members broke a guarantee. The script plays on, to show the harm. */
  readonly violation: string | null;
  /**
   * The harm that a broken guarantee did to the customers (see `BoxOffice`), or null. The recording stops at the first
   * harm.
   */
  readonly harm: string | null;
}

/** Script commands that get a step of their own in the recording, although they change no member and send nothing. */
const SILENT: readonly string[] = ["partition", "heal", "disk"];

/** Script commands that get a step even without a visible effect, as feedback, if they are the player's latest move. */
const MOVES: readonly string[] = ["campaign", "cut", "hold", "read", "release", "run", "tick"];

/** The most frames in a recording. More would take too much memory in a browser. */
const MAX_FRAMES = 20_000;
/** Limits simulated time, so that a script from a link cannot keep the tab busy forever. */
const MAX_DURATION_MS = 3_600_000;

/** A rough upper bound on simulated time. It treats every number in a command as milliseconds. */
function durationOf(commands: readonly Command[]): number {
  return commands.reduce((total, { name, words, body }) => {
    const largest = words.reduce((most, word) => Math.max(most, Number(word) || 0), 1);
    return total + (name === "repeat" ? largest * durationOf(body) : largest);
  }, 0);
}

/** Plays a whole script and records every step. Never throws: errors are part of the recording. */
export function record(text: string): Recording {
  try {
    return new Recorder(text).play();
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    return { script: { about: [], commands: [] }, frames: [], failure: error, violation: null, harm: null };
  }
}

/** These events start or end an attempt to lead. */
const TURNING_POINTS: readonly PaxosEvent["type"][] = ["campaignStarted", "electionLost", "steppedDown"];

/**
 * The messages to draw when several frames are shown as one step: the last message in each direction. Messages of all
 * but the last command are left out, because the picture shows the cluster as that command left it. So are lost
 * heartbeats, which a reader would take for the request that the step is about.
 */
function trafficOf(frames: readonly Frame[]): Frame["traffic"] {
  const all = frames
    .filter(({ command }) => command === frames.at(-1)?.command)
    .flatMap(({ traffic }) => traffic)
    .filter(({ envelope, fate }) => fate === "delivered" || !isHeartbeat(envelope.payload));
  return [...new Map(all.map((each) => [`${each.envelope.from}>${each.envelope.to}`, each])).values()];
}

function cutsIn({ members, network }: ScenarioCluster): Cut[] {
  const pairs = members.flatMap((from) => members.map((to): Cut => [from.number, to.number]));
  return pairs.filter(([from, to]) => !network.reaches(from, to));
}

class Recorder {
  readonly #player: Player;
  readonly #frames: Frame[] = [];
  /** The frame in which each message was sent, by its envelope's id. */
  readonly #sentIn = new Map<number, number>();
  readonly #written: string[] = [];
  readonly #office = new BoxOffice();
  #violation: string | null = null;
  #chosen: Frame["chosen"] = [];
  /** The highest slot whose decided value has been copied from the safety checker into the recording. */
  #decidedThrough = 0;
  #command = -1;
  /** The message that the members are reacting to. */
  #current: { readonly envelope: Envelope; readonly fate: Fate } | null = null;
  #events: PaxosEvent[] = [];
  /** Descriptions of the timer-driven actions that members took since the last message. */
  #told: string[] = [];
  /** Descriptions of the responses sent to clients since the last message. */
  #answers: string[] = [];

  constructor(text: string) {
    this.#player = new Player(text);
    this.#player.stage.listener = (note) => this.#hear(note);
    this.#player.stage.onViolation = ({ message }) => this.#noteViolation(message);
  }

  play(): Recording {
    if (durationOf(this.#player.script.commands) > MAX_DURATION_MS)
      throw new ScenarioError(1, "the script runs too long for this page");
    while (!this.#player.done && this.#office.harm === null) {
      this.#command += 1;
      this.#player.step();
      if (!this.#player.stage.hasCluster) continue;
      this.#close();
      this.#fold();
    }
    const { script, failure } = this.#player;
    const { harm } = this.#office;
    return { script, frames: this.#frames, failure, violation: this.#violation, harm };
  }

  #noteViolation(finding: string): void {
    // Ignore a finding about a value that was proposed twice. The checker identifies writes by value, so retrying a
    // refused write would cause a false alarm.
    const [value = ""] = finding.split(" ", 1);
    if (this.#written.indexOf(value) === this.#written.lastIndexOf(value)) this.#violation ??= finding;
  }

  /** Collapses the frames of the commands under a `#>` caption into one step. A single message keeps its arrow. */
  #fold(): void {
    const caption = captionOf(this.#player.script.commands, this.#command);
    if (caption === null) return;
    const folded = this.#frames.splice(this.#frames.findLastIndex(({ command }) => command < caption.from) + 1);
    const last = folded.pop();
    if (last === undefined) return;
    for (const frame of folded) this.#frames.push({ ...frame, isQuiet: true });
    const arrow = folded.length === 0 ? {} : { message: null, fate: null, traffic: trafficOf([...folded, last]) };
    this.#frames.push({ ...last, ...arrow, why: caption.text, isQuiet: false });
  }

  /** Records an event of the scenario. Each message that arrives or is lost starts a new frame. */
  #hear(note: Note): void {
    const { stage } = this.#player;
    if (stage.hasCluster) this.#office.hear(note, stage.cluster);
    if (note.type === "delivered" || note.type === "lost") {
      this.#close(note.envelope);
      this.#current = { envelope: note.envelope, fate: note.type === "delivered" ? "delivered" : note.why };
    } else if (note.type === "event") {
      this.#events.push(note.event);
      const text = this.#current === null ? ofTime(note.member, note.event) : null;
      if (text !== null) this.#told.push(text);
    } else if (note.type === "applied") {
      for (const { slot, value } of note.entries) this.#noteChosen(slot, value);
    } else if (note.type === "proposed") {
      this.#written.push(...note.proposal.texts);
    } else {
      const text = clientText(note, this.#office.people);
      if (text !== null) this.#answers.push(text);
    }
  }

  /** Ends the current frame. Commands that did nothing visible, such as `expect`, get none. */
  #close(arriving: Envelope | null = null): void {
    const { cluster } = this.#player.stage;
    const before = this.#frames.at(-1);
    const members = cluster.members.map((member, index) => viewMember(member, before?.members[index]));
    const index = this.#frames.length;
    const { inFlight } = cluster.network;
    const envelopes = arriving === null ? inFlight : [...inFlight, arriving].sort((a, b) => a.id - b.id);
    const underWay = envelopes.map((envelope): UnderWay => {
      const sentIn = this.#sentIn.get(envelope.id) ?? index;
      this.#sentIn.set(envelope.id, sentIn);
      return { envelope, sentIn, held: cluster.network.isHeld(envelope) };
    });
    const hasChanged =
      this.#current !== null ||
      this.#answers.length > 0 ||
      (arriving === null && this.#needsFrame()) ||
      before === undefined ||
      members.some((member, at) => member !== before.members[at]) ||
      underWay.some(({ sentIn }) => sentIn === index);
    if (hasChanged) this.#add(members, underWay);
    // Update the previous frame's messages in flight, because `hold` and `release` change them without adding a frame.
    else if (arriving === null) this.#frames[index - 1] = { ...before, underWay };
    this.#current = null;
    this.#events = [];
    this.#told = [];
    this.#answers = [];
  }

  /** Whether the current command gets a frame even if it changed nothing. */
  #needsFrame(): boolean {
    const { name } = this.#player.script.commands[this.#command] as Command;
    const isLatestMove = this.#player.done && MOVES.includes(name) && this.#frames.at(-1)?.command !== this.#command;
    return isLatestMove || SILENT.includes(name);
  }

  #add(members: readonly MemberView[], underWay: readonly UnderWay[]): void {
    if (this.#frames.length >= MAX_FRAMES) throw new ScenarioError(1, `a recording has at most ${MAX_FRAMES} steps`);
    const index = this.#frames.length;
    const { envelope = null, fate = null } = this.#current ?? {};
    const sent = underWay.filter(({ sentIn }) => sentIn === index).map((message) => message.envelope);
    const { checker } = this.#player.stage.cluster;
    for (let slot = this.#decidedThrough + 1; slot <= checker.decidedThrough; slot++)
      this.#noteChosen(slot, checker.decided(slot) as ValueBytes);
    this.#decidedThrough = checker.decidedThrough;
    this.#frames.push({
      command: this.#command,
      traffic: this.#current === null ? [] : [this.#current],
      cuts: cutsIn(this.#player.stage.cluster),
      message: envelope,
      sentIn: (envelope === null ? undefined : this.#sentIn.get(envelope.id)) ?? index,
      fate,
      why: [this.#reason(members, sent), ...this.#answers].join(" "),
      isQuiet: envelope === null ? this.#isIdleTick(members) : this.#isQuiet(envelope, fate, members),
      members,
      underWay,
      chosen: this.#chosen,
      overlooked: this.#office.overlooked,
      people: this.#office.people,
    });
  }

  /** Whether this frame would only repeat "Time passes": its command already has a frame, and nothing has changed. */
  #isIdleTick(members: readonly MemberView[]): boolean {
    const before = this.#frames.at(-1);
    if (before?.command !== this.#command || this.#told.length + this.#answers.length > 0) return false;
    return members.every((member, at) => member === before.members[at]);
  }

  #isQuiet({ payload }: Envelope, fate: Fate | null, members: readonly MemberView[]): boolean {
    const before = this.#frames.at(-1)?.members;
    if (this.#answers.length > 0) return false;
    if (isHeartbeat(payload) && members.every((member, at) => member === before?.[at])) return true;
    // Hide routine messages, such as heartbeat replies, only in the script command `run`, and not in `deliver`.
    const { name, words } = this.#player.script.commands[this.#command] as Command;
    if (name !== "run") return false;
    if (fate === "down" || payload.type === "heartbeatReply") return true;
    if (fate === "cut" && payload.type === "accept") return payload.values.length === 0;
    // Show a refused pre-vote in a `run` without a duration: no retry follows, so the refusal is the outcome.
    if (payload.type === "preVoteReply" && !payload.granted && words.length === 0) return false;
    const isAboutTrying = ["preVote", "preVoteReply", "reject"].includes(payload.type);
    return isAboutTrying && this.#events.every(({ type }) => !TURNING_POINTS.includes(type));
  }

  /** One sentence about the current frame. */
  #reason(members: readonly MemberView[], sent: readonly Envelope[]): string {
    if (this.#current === null)
      return [commandText(this.#player.script.commands[this.#command] as Command), ...this.#told].join(" ");
    const { envelope, fate } = this.#current;
    return why({
      envelope,
      fate,
      before: this.#frames.at(-1)?.members[envelope.to - 1] as MemberView,
      after: members[envelope.to - 1] as MemberView,
      answers: sent.filter(({ from }) => from === envelope.to),
      events: this.#events,
    });
  }

  #noteChosen(slot: number, value: ValueBytes): void {
    const [known, name] = [this.#chosen[slot - 1] ?? [], valueName(value)];
    if (!known.includes(name)) this.#chosen = this.#chosen.toSpliced(slot - 1, 1, [...known, name]);
  }
}

/** The caption of a command, or null. A `#>` comment covers the commands up to the next comment or empty line. */
function captionOf(commands: readonly Command[], index: number): Caption | null {
  const command = commands[index] as Command;
  const from = commands.findLastIndex(({ name }, at) => at <= index && name === "#");
  const { line = 0, words: [text = ""] = [] } = commands[from] ?? {};
  if (text.startsWith(CAPTION_MARK) && command.line - line === index - from)
    return { from, text: text.slice(CAPTION_MARK.length) };
  return QUICK.includes(command.name) ? { from: index, text: commandText(command) } : null;
}
