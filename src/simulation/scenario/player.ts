import { Stopped } from "./cluster.ts";
import { COMMANDS } from "./commands.ts";
import { type Command, parseScript, ScenarioError, type Script } from "./script.ts";
import { Stage } from "./stage.ts";
import { Words } from "./words.ts";

/** The result of a scenario. */
export interface Playback {
  /** All lines of the trace. The last one reports the failure, if there was one. */
  readonly trace: readonly string[];
  readonly failure: ScenarioError | null;
}

const MAX_REPETITIONS = 100_000;

/** `run stop=17` ends after 17 messages. So a scenario can branch off in the middle of a command. */
const STOP = /^stop=(\d{1,6})$/;
const STOPPABLE: readonly string[] = ["deliver", "drop", "elect", "enrol", "repeat", "run", "write"];

/** Plays a script command by command, so that a caller can stop in between and look at the stage. */
export class Player {
  readonly script: Script;
  readonly stage = new Stage();
  #next = 0;
  #failure: ScenarioError | null = null;

  /** Throws `ScenarioError` if the text is not a valid script. */
  constructor(text: string) {
    this.script = parseScript(text);
  }

  get failure(): ScenarioError | null {
    return this.#failure;
  }

  get done(): boolean {
    return this.#failure !== null || this.#next === this.script.commands.length;
  }

  /** Plays the next command. Does nothing at the end of the script or after a failure. */
  step(): void {
    const command = this.script.commands[this.#next];
    if (this.#failure !== null || command === undefined) return;
    this.#next += 1;
    try {
      this.#play(command);
    } catch (error) {
      // Either an invariant broke or an expectation was not met. Both end the scenario.
      this.#failure =
        error instanceof ScenarioError ? error : new ScenarioError(command.line, String(error), { cause: error });
      this.stage.trace.line(`FAILED ${this.#failure.message}`);
    }
  }

  #play(command: Command): void {
    if (command.name === "#") return this.stage.trace.comment(command.words[0] ?? "");
    this.stage.trace.command([command.name, ...command.words].join(" "));
    const stop = STOPPABLE.includes(command.name) ? STOP.exec(command.words.at(-1) ?? "") : null;
    if (stop === null) return this.#act(command);
    this.#playUntilStopped({ ...command, words: command.words.slice(0, -1) }, Number(stop[1]));
  }

  #act(command: Command): void {
    if (command.name === "repeat") this.#repeat(command);
    else act(this.stage, command);
  }

  #playUntilStopped(command: Command, messages: number): void {
    const { cluster, trace } = this.stage;
    const { detail } = trace;
    cluster.messagesLeft = messages;
    try {
      this.#act(command);
    } catch (error) {
      if (!(error instanceof Stopped)) throw error;
    }
    cluster.messagesLeft = Infinity;
    trace.detail = detail;
    trace.at(null);
  }

  /** Plays a `repeat` block. The trace shows its commands once, without their effects. */
  #repeat(command: Command): void {
    const words = new Words(command);
    const times = words.number("a number of times");
    words.end();
    if (times > MAX_REPETITIONS) throw words.error(`at most ${MAX_REPETITIONS} repetitions`);
    const { trace } = this.stage;
    for (const { name, words: rest } of command.body) trace.command(`  ${[name, ...rest].join(" ")}`);
    const { detail } = trace;
    trace.detail = "nothing";
    for (let time = 0; time < times; time++)
      for (const each of command.body) if (each.name !== "#") act(this.stage, each);
    trace.detail = detail;
  }
}

function act(stage: Stage, command: Command): void {
  const action = COMMANDS[command.name];
  if (action === undefined) throw new ScenarioError(command.line, `unknown command ${command.name}`);
  const words = new Words(command);
  action(stage, words);
  words.end();
}

/** Plays a whole script. Never throws: errors are part of the result. */
export function playScenario(text: string): Playback {
  let player: Player;
  try {
    player = new Player(text);
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    return { trace: [`FAILED ${error.message}`], failure: error };
  }
  while (!player.done) player.step();
  return { trace: player.stage.trace.lines, failure: player.failure };
}
