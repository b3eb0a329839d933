import type { Watch, WatchReader, WatchRequest } from "../../api/service.ts";
import type { MemberParts } from "../../engine/member/member-parts.ts";
import { Member } from "../../engine/member/member.ts";
import { LARGE_MEMORY } from "../../engine/member/memory/memory-plan.ts";
import { COMMANDS } from "../command-table.ts";
import type { StoreState } from "../store-state.ts";
import { commandStart } from "../etcd-users/caller.ts";
import { HistoryKeeper, type Retention } from "./auto-compaction.ts";
import { MemberWatches, type WatchOptions } from "./watches/member-watches.ts";

export interface StoreMemberOptions extends WatchOptions {
  /** How much history is kept. Default: 10 minutes. */
  readonly retention?: Retention | undefined;
}

/** A member that runs the store. It adds watches and compaction, with only the public methods of `Member`. */
export class StoreMember extends Member<StoreState> {
  readonly #watches: MemberWatches;

  /** No closure may refer to `parts`, as in `Member`. */
  constructor(parts: MemberParts<StoreState>, options: StoreMemberOptions = {}) {
    super(parts);
    const { clock, memory = LARGE_MEMORY } = parts;
    const watches = (this.#watches = new MemberWatches(this, clock, options));
    const history = new HistoryKeeper(this, clock, memory.historyBytes, options.retention);
    this.listen({
      applying(command) {
        // The compaction may drop changes that the watches have not seen yet.
        if (command[commandStart(command)] === COMMANDS.compact.code) watches.changed();
      },
      turnEnded: () => watches.changed(),
      readsEnded: (error) => watches.endAll(error),
      sweep() {
        watches.tick();
        history.tick();
      },
      isBusy: () => watches.size > 0,
      everySecond: () => watches.noteFirstContact(),
    });
  }

  /** Begins a watch. Throws a `SynodError` if this member cannot serve it now. */
  watch(request: WatchRequest, reader: WatchReader): Watch {
    return this.#watches.watch(request, reader);
  }

  get watches(): Pick<MemberWatches, "size" | "lag" | "lagMs"> {
    return this.#watches;
  }
}
