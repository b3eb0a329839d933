import type { Members, Status } from "../cluster/types.ts";
import { type RestoreNote, UNFINISHED } from "../storage/directory/restore-note.ts";
import type { BootstrapRecord } from "../storage/interface.ts";
import { explainOpenMembers } from "../cluster/open-members.ts";
import { isInMismatchWindow } from "./former-peers.ts";
import { type Answer, includesQuorum, type Report, survey } from "./preconditions.ts";
import type { Peer } from "./peer-list.ts";
import { type Pace, Rounds } from "./retry-rounds.ts";
import { type JoinCalls, nextJoinStep, takeJoinStep } from "../membership/learner-promotion.ts";
import { assert } from "../../base/codec/assert.ts";

const ONE_STATE =
  "Only one member may bring the state. Empty the other directories, and add their members. Or empty all directories, and restore or import with --peers.";

export interface RestoreCoordinatorParts extends Pace {
  readonly note: RestoreNote;
  readonly record: BootstrapRecord;
  /** The addresses of the other members that the start command lists. */
  readonly listed: readonly string[];
  /** This member's own membership API. */
  readonly membership: JoinCalls;
  own(): Report;
  ask(address: string): Promise<Report>;
  /** Starts the member, once no other cluster stands in the way. */
  begin(): Promise<void>;
  /** Durably replaces `restoring.json`. */
  save(note: RestoreNote): Promise<void>;
  /** Durably deletes `restoring.json`. */
  forget(): Promise<void>;
  /** False once the member was removed, is fenced or stops. */
  isActive(): boolean;
  /**
   * Whether the previous boot stopped on a cluster id mismatch. This boot then checks the peers again before it serves.
   */
  readonly wasStopped?: boolean;
  /** Fences this member until it restarts. */
  stopServing(reason: string): void;
  /** Milliseconds since 1970. */
  wallMs(): number;
}

/**
 * After a restore, an import or a recovery, adds the other listed members to the new one-member cluster (rule 17,
 * learner first). Runs on the member that holds the state. Each round fetches all statuses again, so the work resumes
 * after a restart.
 */
export class RestoreCoordinator {
  readonly #parts: RestoreCoordinatorParts;
  readonly #rounds = new Rounds();
  /** The members to add. */
  readonly #others: readonly Peer[];
  /**
   * The addresses in this member's peer list that are not members of the restored cluster. Those peers may be gone for
   * good, or may have restored a cluster of their own.
   */
  readonly #unrestoredPeers: readonly string[];
  /**
   * The peers that serve another restored cluster and so block this member's start, by address. One that stops
   * responding still counts, because it may only be restarting.
   */
  readonly #conflictingPeers = new Map<string, Report>();
  #releasedAtMs: number | undefined;
  #done = false;

  constructor(parts: RestoreCoordinatorParts) {
    this.#parts = parts;
    const { note, record, listed } = parts;
    this.#others = note.peers.filter(({ name }) => name !== record.configuration.voters[0]?.name);
    this.#unrestoredPeers = listed.filter((address) => !note.peers.some((peer) => peer.address === address));
    this.#releasedAtMs = parts.wasStopped === true ? undefined : note.releasedAtMs;
  }

  /** Whether the member must not start yet, because an earlier restore may be serving on the listed members. */
  get holds(): boolean {
    return this.#releasedAtMs === undefined && this.#others.length + this.#unrestoredPeers.length > 0;
  }

  /** Null once the member runs, and has nobody left to add. */
  status(): Pick<Status, "restoring" | "waiting"> | null {
    if (this.#others.length === 0) return this.holds ? this.#rounds.status : null;
    return this.#done ? null : { restoring: this.#parts.note.source, ...this.#rounds.status };
  }

  /**
   * Asks the peers once whether another cluster runs there. If all members of the restore answer and no peer objects,
   * `holds` becomes false and the caller starts the member. Errors are ignored here, because `run` reports them.
   */
  async askOnce(): Promise<void> {
    if (this.holds) await this.#release(async () => {}).catch(() => {});
  }

  /** Runs rounds until the restore is complete or the member stops. Never rejects. */
  run(): Promise<void> {
    return this.#rounds.run(
      this.#parts,
      () => !this.#done && this.#parts.isActive(),
      () => this.#round(),
    );
  }

  async #round(): Promise<string | null> {
    if (this.holds) return this.#release(this.#parts.begin);
    if (this.#others.length === 0) return this.#watchUnrestoredPeers();
    const list = await this.#parts.membership.members();
    if (list.pending !== false) return "It needs a leader that has completed the last change of members.";
    const lacking = this.#others.filter(
      (peer) => !list.members.some((one) => one.name === peer.name && one.role === "voter"),
    );
    if (lacking.length === 0) return this.#finish();
    const { answers, missing } = await survey(lacking, this.#parts.ask);
    const reasons = [...missing];
    for (const answer of answers) {
      const reason = this.#objection(answer) ?? (await this.#advance(answer, list));
      if (reason === null) return null;
      reasons.push(reason);
    }
    return ["It is adding the listed members.", ...reasons].join(" ");
  }

  async #finish(): Promise<null> {
    await this.#parts.forget();
    this.#done = true;
    return null;
  }

  /**
   * Starts the member unless a listed peer is missing or runs another cluster. Each member serves its status before it
   * asks others, so if two restored members can reach each other, at least one notices.
   */
  async #release(begin: () => Promise<void>): Promise<string | null> {
    const { note, record, listed, ask } = this.#parts;
    const [{ answers, missing }, unlisted] = await Promise.all([survey(this.#others, ask), this.#findUnlisted()]);
    const reports = [...answers.map(({ report }) => report), ...unlisted];
    const asked = [...listed, ...[...record.configuration.voters, ...note.peers].map(({ address }) => address)];
    const matters = (report: Report): boolean => !this.#isOfAncestor(report) || mayServe(report, reports, asked);
    const rival = unlisted.find(matters);
    if (rival !== undefined)
      return `It would begin a second cluster: ${describeRival(rival)} ${ONE_STATE} If that cluster is gone for good, restart this member.`;
    const objections = answers.flatMap((answer) => (matters(answer.report) ? (this.#objection(answer) ?? []) : []));
    const empty = answers.map(({ report }) => report).filter(({ cluster }) => cluster === null);
    const open = explainOpenMembers([this.#parts.own(), ...empty]);
    const reasons = [...missing, ...objections, ...(open === null ? [] : [open])];
    if (reasons.length > 0) return ["Its new cluster needs all listed members once.", ...reasons].join(" ");
    const releasedAtMs = this.#parts.wallMs();
    await this.#parts.save({ ...note, releasedAtMs });
    await begin();
    this.#conflictingPeers.clear();
    this.#releasedAtMs = releasedAtMs;
    return null;
  }

  /**
   * Stops this member if a listed peer that is not part of this restore turns out to have restored a cluster too. It
   * may have been unreachable at startup. The check ends once this cluster is no longer new, or has a second member.
   */
  async #watchUnrestoredPeers(): Promise<null> {
    const isYoung = isInMismatchWindow(this.#parts.wallMs() - (this.#releasedAtMs ?? 0));
    if (this.#unrestoredPeers.length === 0 || !isYoung) return this.#finish();
    const rival = (await this.#findUnlisted()).find((report) => this.#isConflicting(report));
    const { members, removed, pending } = await this.#parts.membership.members();
    if (members.length + removed.length > 1) return this.#finish();
    if (rival !== undefined && pending === false)
      this.#parts.stopServing(`This member began a second cluster: ${describeRival(rival)} ${ONE_STATE}`);
    return null;
  }

  /** The statuses of those `#unrestoredPeers` that run unfenced in another cluster, whatever their member names. */
  async #findUnlisted(): Promise<Report[]> {
    const { record } = this.#parts;
    const reports = await Promise.all(this.#unrestoredPeers.map((address) => this.#askUnrestoredPeer(address)));
    return reports
      .filter((report) => report !== undefined)
      .filter(({ cluster, fence }) => fence === null && cluster !== null && cluster !== record.cluster);
  }

  async #askUnrestoredPeer(address: string): Promise<Report | undefined> {
    const report = await this.#parts.ask(address).catch(() => this.#conflictingPeers.get(address));
    if (this.holds && report !== undefined && this.#isConflicting(report)) this.#conflictingPeers.set(address, report);
    return report;
  }

  /** Whether this peer serves another cluster that was also restored, imported or recovered. */
  #isConflicting(report: Report): boolean {
    return hasLeader(report) && report.origin?.how !== "bootstrapped" && !this.#isOfAncestor(report);
  }

  #isOfAncestor(report: Report): boolean {
    return this.#parts.record.origin.ancestors.some(({ cluster }) => cluster === report.cluster);
  }

  /** Why this peer must not be added to the restored cluster; null if it may. */
  #objection({ name, report }: Answer): string | null {
    const { note, record } = this.#parts;
    if (report.fence !== null) return `${name} is fenced, and may hold data.`;
    if (report.cluster === record.cluster) return null;
    if (report.cluster !== null)
      return `${name} belongs to another cluster, ${report.cluster}. Empty the directories of the cluster that you give up.`;
    if (![undefined, UNFINISHED.source, note.source].includes(report.restoring))
      return `${name} expects another backup, revision or list of peers. Restore the same one everywhere, from an archive with --revision.`;
    return null;
  }

  /** Takes one step toward making this peer a voter, or returns why it cannot. */
  async #advance({ name, address, report }: Answer, { members, configuration }: Members): Promise<string | null> {
    assert(!this.holds, "a member that is held gives its state to nobody");
    const step = nextJoinStep({ id: report.id, name, address, bootstrapped: report.cluster !== null }, members);
    if (step.type === "wasRemoved") return `${name} was removed. Empty its directory.`;
    if (step.type === "catchUp") return `${name} is catching up.`;
    await takeJoinStep(this.#parts.membership, step, { plannedFrom: configuration });
    return null;
  }
}

/**
 * Whether the reporting peer's cluster has a leader, or may elect one. A voter that was not asked counts as running.
 */
function mayServe(report: Report, reports: readonly Report[], asked: readonly string[]): boolean {
  const voters = report.configuration?.voters ?? [];
  const mayRun = [
    ...reports.filter(({ fence }) => fence === null),
    ...voters.filter(({ address }) => !asked.includes(address)),
  ];
  return hasLeader(report) || includesQuorum(mayRun, voters);
}

function hasLeader({ fence, leader = null }: Report): boolean {
  return fence === null && leader !== null;
}

function describeRival({ name, cluster }: Report): string {
  return `the listed member ${name} belongs to cluster ${cluster}.`;
}
