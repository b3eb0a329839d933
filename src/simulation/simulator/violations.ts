import { Violation } from "../scenario/checker.ts";

/** The cluster made no progress in time, although at least a quorum was healed. */
export class NoProgress extends Violation {
  override name = "NoProgress";
}

/** A member's reported health, or an action based on it, does not match its ability to serve. */
export class DishonestHealth extends Violation {
  override name = "DishonestHealth";
}

/** Leadership moved without a reason. */
export class NotSteady extends Violation {
  override name = "NotSteady";
}

/** No order of the clients' operations explains their results. */
export class NotLinearizable extends Violation {
  override name = "NotLinearizable";
  /** The operations and their results in order, each line with its time. Also part of the message. */
  readonly clients: readonly string[];

  constructor(reason: string, clients: readonly string[]) {
    super([`the answers to clients are not linearizable: ${reason}`, ...clients].join("\n"));
    this.clients = clients;
  }
}

/** Two members applied the same slots and have different states. */
export class StatesDiffer extends Violation {
  override name = "StatesDiffer";
}

/** Something exceeds its limit (rule 26, bounded work). */
export class OutOfBounds extends Violation {
  override name = "OutOfBounds";
}

/** An acknowledged write is missing, and no alarm says so. */
export class WriteVanished extends Violation {
  override name = "WriteVanished";
}

/** After the repairs, no directory holds an acknowledged write any more. */
export class LastCopyDeleted extends Violation {
  override name = "LastCopyDeleted";
}

/** No fault of a disk explains a fence or an alarm. */
export class FalseAlarm extends Violation {
  override name = "FalseAlarm";
}

/** An empty cluster took the place of one that a member remembers. */
export class ClusterReplaced extends Violation {
  override name = "ClusterReplaced";
}

/** A cluster honoured what a client holds from another one, or ended an inherited lease early. */
export class BadInheritance extends Violation {
  override name = "BadInheritance";
}
