// Paxos for one value, as in Lamport's "Paxos Made Simple".
// Each method returns a message to send, or null. The network
// may lose, repeat or reorder messages. Fields survive a crash.
//
// Watch a run with `npm run paxos`. Then delete a rule below,
// and `npm run check paxos` shows what goes wrong.

// Everywhere, `n` is a proposal number and `from` an acceptor.
type Proposal = { n: number; value: string };
type Report = { from: number; accepted: Proposal | null };

type Prepare = { type: "prepare"; n: number };
type Promised = { type: "promise"; n: number } & Report;
type Accept = { type: "accept" } & Proposal;
type Accepted = { type: "accepted"; from: number } & Proposal;
type Chosen = { type: "chosen"; value: string };
export type Message = Prepare | Promised | Accept | Accepted | Chosen;

const ACCEPTORS = 3;

// Any two majorities have an acceptor in common.
function isMajority(byAcceptor: object): boolean {
  return Object.keys(byAcceptor).length > ACCEPTORS / 2;
}

export class Proposer {
  readonly id: number; // from 1 to 9
  readonly ownValue: string;
  n = 0; // the highest number that it has used
  promises: { [from: number]: Proposal | null } = {};

  constructor(id: number, ownValue: string) {
    this.id = id;
    this.ownValue = ownValue;
  }

  // Phase 1a: ask the acceptors for a promise.
  prepare(round: number): Prepare | null {
    const n = 10 * round + this.id; // no other proposer has it
    if (n <= this.n) return null; // never use a number twice
    this.n = n;
    this.promises = {}; // a new number needs new promises
    return { type: "prepare", n };
  }

  // Phase 2a: once a majority has promised, propose a value.
  onPromise({ n, from, accepted }: Promised): Accept | null {
    if (n !== this.n) return null; // it answers an old request
    if (isMajority(this.promises)) return null; // propose only once
    this.promises[from] = accepted;
    if (!isMajority(this.promises)) return null;
    // P2c: take the value of the highest-numbered proposal that
    // they report. It may be chosen. If there is none, use ours.
    let highest = { n: 0, value: this.ownValue };
    for (const proposal of Object.values(this.promises)) {
      if (proposal && proposal.n > highest.n) highest = proposal;
    }
    return { type: "accept", n, value: highest.value };
  }
}

export class Acceptor {
  readonly id: number;
  promised = 0; // it accepts no proposal below this number
  accepted: Proposal | null = null; // the highest-numbered one

  constructor(id: number) {
    this.id = id;
  }

  // Phase 1b: promise, and tell the proposer what was accepted.
  onPrepare({ n }: Prepare): Promised | null {
    if (n <= this.promised) return null; // promises only rise
    this.promised = n;
    const report = { from: this.id, accepted: this.accepted };
    return { type: "promise", n, ...report };
  }

  // Phase 2b: accept the proposal, and tell the learners.
  onAccept({ n, value }: Accept): Accepted | null {
    if (n < this.promised) return null; // P1a: keep the promise
    this.promised = n; // no lower proposal may replace this one
    this.accepted = { n, value };
    return { type: "accepted", from: this.id, n, value };
  }
}

export class Learner {
  votes: { [n: number]: { [from: number]: true } } = {};

  // A value is chosen once a majority accepts the same proposal.
  onAccepted({ n, from, value }: Accepted): Chosen | null {
    const voters = (this.votes[n] ??= {});
    voters[from] = true;
    if (!isMajority(voters)) return null;
    return { type: "chosen", value };
  }
}
