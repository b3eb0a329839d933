import type { Watch, WatchReader, WatchRequest } from "../watch-types.ts";
import type { MemberParts } from "../../engine/member/member-parts.ts";
import { Member } from "../../engine/member/member.ts";
import type { Alarm } from "../alarms.ts";
import { COMMANDS } from "../command-table.ts";
import type { StoreState } from "../store-state.ts";
import { commandStart } from "../etcd-users/etcd-principal.ts";
import { Compactor, type HistoryOptions } from "./auto-compaction.ts";
import { HistoryHolds } from "./history-holds.ts";
import { MemberWatches, type WatchOptions } from "./watches/member-watches.ts";

export interface StoreMemberOptions extends WatchOptions, HistoryOptions {}

/** A member that runs the store. It adds watches and compaction, with only the public methods of `Member`. */
export class StoreMember extends Member<StoreState> {
  readonly #watches: MemberWatches;
  readonly #holds: HistoryHolds;

  constructor(parts: MemberParts<StoreState>, options: StoreMemberOptions = {}) {
    super(parts);
    const { clock, disk } = parts;
    const watches = (this.#watches = new MemberWatches(this, clock, options));
    const history = new Compactor(this, clock, { disk, ...options });
    const holds = (this.#holds = new HistoryHolds(this, watches));
    this.listen({
      applying(command) {
        if (command[commandStart(command)] === COMMANDS.compact.code) holds.beforeCompaction();
      },
      turnEnded() {
        watches.noteFirstContact();
        watches.changed();
      },
      readsEnded: (error) => watches.endAll(error),
      sweep() {
        watches.tick();
        history.tick();
        holds.tick();
      },
      isBusy: () => watches.size > 0 || holds.isHolding || history.isShortOfRoom,
    });
  }

  /** Begins a watch. Throws a `SynodError` if this member cannot serve it now. */
  watch(request: WatchRequest, reader: WatchReader): Watch {
    return this.#watches.watch(request, reader);
  }

  /** Lets queries with `readsHeld` read from `revision` on, while memory lasts. Returns the function that ends this. */
  holdHistory(revision: number): () => void {
    return this.#holds.add(revision);
  }

  override get refusals(): string[] {
    const stop = ({ kind }: Alarm) => `The alarm ${kind} stops writes on the etcd port until \`etcdctl alarm disarm\`.`;
    return [...super.refusals, ...new Set(this.state.alarms.map(stop))];
  }

  get watches(): Pick<MemberWatches, "size" | "lag" | "lagMs"> {
    return this.#watches;
  }
}
