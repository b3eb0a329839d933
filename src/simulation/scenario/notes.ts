import type { ChangeFailure, ChosenEntry, PaxosEvent, ProposalFailure } from "../../paxos/interface.ts";
import type { ConfigurationChange } from "../../paxos/configuration-change.ts";
import type { WalRecord, RecoveredState } from "../../paxos/records.ts";
import type { ConfigurationInForce } from "./decisions.ts";
import type { Envelope } from "./network.ts";

/** Result of a proposal. `open`: not known yet. */
export type ProposalOutcome = "open" | "acknowledged" | ProposalFailure | "crashed";

/** A proposal as its client sees it. */
export interface ProposalView {
  readonly id: number;
  readonly member: number;
  readonly texts: readonly string[];
  readonly outcome: ProposalOutcome;
  /** The slot in which it was applied at the member that proposed it. */
  readonly slot: number | null;
}

/** A linearizable read as its client sees it. */
export interface ReadView {
  readonly id: number;
  readonly member: number;
  readonly outcome: "open" | "answered" | "refused";
  /** The applied commands at the time of the response. */
  readonly answer: readonly string[];
  /** The applied slot at the time of the response. */
  readonly slot: number | null;
}

/** A membership change as its operator sees it. */
export interface ChangeView {
  readonly id: number;
  readonly member: number;
  readonly change: ConfigurationChange;
  readonly force: boolean;
  readonly outcome: "open" | "done" | ChangeFailure | "crashed";
  /** The slot of the configuration that contains the change. */
  readonly slot: number | null;
}

/** An event in the cluster, for display. */
export type Note =
  | { readonly type: "delivered"; readonly envelope: Envelope }
  | { readonly type: "lost"; readonly envelope: Envelope; readonly why: "dropped" | "cut" | "down" }
  | { readonly type: "duplicated"; readonly envelope: Envelope }
  | { readonly type: "event"; readonly member: number; readonly event: PaxosEvent }
  | { readonly type: "applied"; readonly member: number; readonly entries: readonly ChosenEntry[] }
  | { readonly type: "proposed" | "proposalEnded"; readonly proposal: ProposalView }
  | { readonly type: "readBegan" | "readEnded"; readonly read: ReadView }
  | { readonly type: "changeBegan" | "changeEnded"; readonly change: ChangeView }
  | { readonly type: "joined"; readonly member: number; readonly bootstrap: ConfigurationInForce }
  | { readonly type: "synced"; readonly member: number; readonly records: readonly WalRecord[] }
  | { readonly type: "crashed"; readonly member: number; readonly lost: readonly WalRecord[] }
  | { readonly type: "diskLost"; readonly member: number }
  | { readonly type: "started"; readonly member: number; readonly recovered: RecoveredState }
  | {
      readonly type: "snapshotTaken" | "snapshotInstalled" | "snapshotIgnored";
      readonly member: number;
      readonly slot: number;
    }
  | { readonly type: "snapshotWanted"; readonly member: number; readonly from: number; readonly slot: number };
