import { encodeCommand } from "../../../src/store/commands.ts";
import { encodeAuthor } from "../../../src/store/owners/author.ts";
import { Machine } from "../helpers.ts";

export const by = (author: string, command: Uint8Array): Uint8Array => Buffer.concat([encodeAuthor(author), command]);

/** A machine whose state records times and authors once `upgrade` was called. */
export class StampedMachine extends Machine {
  upgrade(): this {
    this.apply(encodeCommand({ type: "upgradeStateVersion", version: 2 }));
    return this;
  }

  /** Sets the leader's wall clock for the following commands. */
  at(wallMs: number): this {
    this.apply(encodeCommand({ type: "timestamp", wallMs }));
    return this;
  }

  compact(revision = this.state.revision): void {
    this.apply(encodeCommand({ type: "compact", revision, retry: { kind: "none" } }));
  }

  reclaim(): void {
    while (this.state.reclaim(1_000));
  }
}
