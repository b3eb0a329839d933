import type { SynodError } from "../../src/base/errors/synod-error.ts";
import { encodeEngineCommand } from "../../src/engine/state/commands.ts";
import { StateRestorer } from "../../src/engine/state/restorer.ts";
import { adapt, type UserState } from "../../src/replica/adapter.ts";
import { Calls, type OwnMember } from "../../src/replica/calls.ts";
import { defineMachine, type Machine } from "../../src/replica/machine.ts";
import { ManualClock } from "../support/manual-clock.ts";

export const counter = defineMachine({
  initial: { count: 0 },
  apply: (state, by: number) => (state.count += by),
  queries: { count: ({ count }) => count },
});

/** A log without a cluster. A test replaces `submit` to lose or delay exactly one answer. */
export class OneLog implements OwnMember {
  readonly clock = new ManualClock();
  readonly commands: Uint8Array[] = [];
  readonly warnings: SynodError["code"][] = [];
  readonly member = this;
  readonly state: UserState;
  readonly calls: Calls;
  readonly #machine: Machine;
  changes = 0;
  submit: OwnMember["submit"] = (command, done) => done(this.append(command));
  barrier: OwnMember["barrier"] = (_, done) => done(null);

  constructor(machine: Machine) {
    this.#machine = machine;
    this.state = adapt(machine, {
      changed: () => this.changes++,
      warning: ({ code }) => this.warnings.push(code),
    }).create();
    this.calls = new Calls<unknown>(machine, () => this, this.clock);
  }

  append(command: Uint8Array): ReturnType<UserState["apply"]> {
    return this.state.apply(this.commands.push(command), command);
  }

  passTime(ms: number): void {
    this.append(
      encodeEngineCommand({ type: "advanceTime", timeMs: this.state.logTimeMs + ms, ballot: new Uint8Array(23) }),
    );
  }

  replayed(machine: Machine): UserState {
    const other = new OneLog(machine);
    for (const command of this.commands) other.append(command);
    return other.state;
  }

  restored(snapshot = this.state.snapshot()): UserState {
    const restorer = new StateRestorer(adapt(this.#machine, { changed: () => this.changes++ }));
    for (const chunk of snapshot.chunks()) restorer.push(chunk);
    return restorer.finish();
  }
}
