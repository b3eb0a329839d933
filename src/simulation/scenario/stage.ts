import { ScenarioCluster, type ClusterOptions } from "./cluster.ts";
import type { Note } from "./notes.ts";
import { ScenarioError } from "./script.ts";
import { Trace } from "./trace.ts";

/** Where a scenario plays: the cluster, once the script has created it, and the trace. */
export class Stage {
  readonly trace = new Trace();
  /** Elections won since the last `mark`. */
  elections = 0;
  /** Links that alternately close and open while time passes. */
  flapping: readonly { readonly a: number; readonly b: number; readonly everyMs: number }[] = [];
  /** Receives every event, in addition to the trace. */
  listener: ((note: Note) => void) | null = null;
  onViolation: ClusterOptions["onViolation"];
  #cluster: ScenarioCluster | null = null;

  get cluster(): ScenarioCluster {
    if (this.#cluster === null) throw new ScenarioError(1, "the script must begin with `cluster N`");
    return this.#cluster;
  }

  get hasCluster(): boolean {
    return this.#cluster !== null;
  }

  build(options: ClusterOptions): void {
    this.#cluster = new ScenarioCluster({
      ...options,
      onViolation: this.onViolation,
      note: (note) => {
        if (note.type === "event" && note.event.type === "electionWon") this.elections += 1;
        this.trace.note(note);
        this.listener?.(note);
      },
    });
  }
}
