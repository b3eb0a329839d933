/** A way for the cluster to go wrong, step by step, and the planted bugs that let it happen. */
export interface Trace {
  readonly rule: string;
  readonly trace: string;
  readonly plants: readonly string[];
}

/** The traces behind the rules. */
export const TRACES: readonly Trace[] = [
  {
    rule: "1",
    trace:
      "Prepare reaches {A,B}, and 100 is accepted by {B,C}. A message of an older ballot then reaches C, which must reject it.",
    plants: ["accepting-promises-nothing"],
  },
  {
    rule: "2",
    trace: "promise(1) is delayed, the candidate prepares again at 2, and promise(1) arrives. It must not count.",
    plants: ["old-promise-counts"],
  },
  { rule: "2", trace: "Two promises of one member count as one vote.", plants: ["promise-counts-twice"] },
  {
    rule: "3",
    trace: "Only one acceptor holds slot 140. The new leader must propose its value again.",
    plants: ["only-the-own-log-is-adopted", "only-the-first-slot-is-reported"],
  },
  {
    rule: "3",
    trace: "Two values are reported for one slot. The one with the highest ballot must be adopted.",
    plants: ["own-value-wins", "first-report-wins"],
  },
  {
    rule: "3",
    trace: "The old leader acknowledged slot 140. The new one has chosen only 138 again, and reads there.",
    plants: ["serves-after-its-first-chosen-slot", "reads-before-the-barrier"],
  },
  {
    rule: "3a",
    trace: 'C hears "chosen ≤ 5" and holds another value in slot 5, from an earlier ballot.',
    plants: ["chosen-at-any-ballot"],
  },
  {
    rule: "3a",
    trace: 'Accept 5 is lost. B holds slot 5 from ballot 1 and acknowledges "≤ 6".',
    plants: ["acks-reach-back", "any-ack-counts"],
  },
  {
    rule: "4",
    trace:
      "Slot 101 is chosen by {B,C} and cut from B's log. A lags behind, counts B's answer and puts a no-op in 101.",
    plants: ["nothing-below-the-cut", "promise-without-its-snapshot", "below-the-snapshot-is-acknowledged"],
  },
  {
    rule: "5",
    trace:
      "A member sends a promise or an acknowledgement, or counts its own vote, and then loses the record in a power cut.",
    plants: ["promise-before-its-sync", "ack-before-its-sync", "own-vote-before-its-sync"],
  },
  {
    rule: "5a",
    trace: "A leads ballot 5, sends accept(7,x) and crashes. It resumes at ballot 5 and gets y chosen in slot 7.",
    plants: ["ballot-is-used-again", "prepare-before-its-round", "successor-leads-before-its-round"],
  },
  {
    rule: "5b",
    trace: "A killed process leaves unsynced bytes in the page cache. A later power cut removes them.",
    plants: ["start-trusts-the-page-cache"],
  },
  {
    rule: "5b",
    trace: "A sync fails, and the kernel marks the pages clean. A second sync writes nothing.",
    plants: ["failed-sync-is-repeated"],
  },
  {
    rule: "6",
    trace: "The applied slot and the state are saved at different moments.",
    plants: ["snapshot-of-another-moment"],
  },
  {
    rule: "6",
    trace: "A member's state differs from that of the others, and nobody compares them.",
    plants: ["checksums-are-not-compared"],
  },
  {
    rule: "6",
    trace: "C is down. B gets an older copy of its directory, and goes on with C while A is away. Then A returns.",
    plants: ["logs-are-not-compared", "forked-directory-is-reset"],
  },
  { rule: "6", trace: "A member with an honest disk has missed an election.", plants: ["far-behind-is-a-fork"] },
  {
    rule: "7",
    trace: "A follower's link flaps 1,000 times. The leader must not change.",
    plants: ["any-closed-link-voids-the-leader"],
  },
  {
    rule: "7",
    trace: "The leader's link to one follower flaps 1,000 times. The leader may change once at most.",
    plants: ["pre-vote-is-always-granted", "closed-link-is-an-election"],
  },
  {
    rule: "7",
    trace:
      "An acceptor rejects the leader's accept because it promised a higher ballot. The leader must prepare again.",
    plants: ["rejected-leader-does-nothing"],
  },
  {
    rule: "8",
    trace: "Quorum loss: all members see only one member, and that one does not lead.",
    plants: ["leader-without-a-quorum-goes-on", "leader-without-a-quorum-goes-on-unnoticed"],
  },
  {
    rule: "8",
    trace: "The leader's quorum includes a voter whose disk hangs. Another member reaches a quorum without that voter.",
    plants: ["blocked-leader-goes-on", "stalled-voter-answers-pre-votes"],
  },
  {
    rule: "8",
    trace: "Constrained election: the only member that can win has an old log.",
    plants: ["pre-vote-compares-logs"],
  },
  { rule: "8", trace: "Chained: A–B–C, with A and C cut off from each other.", plants: ["no-pre-vote"] },
  { rule: "8", trace: "Links work in one direction only.", plants: ["open-links-count-as-contact"] },
  { rule: "8", trace: "Links flap.", plants: ["closed-link-is-an-election"] },
  {
    rule: "9",
    trace: "The leader's disk stops responding, and the member leads on for minutes.",
    plants: ["stalled-leader-goes-on", "no-probe"],
  },
  {
    rule: "10",
    trace: "A stalled former leader revokes a live lease.",
    plants: ["led-command-is-not-judged", "snapshot-forgets-the-leader-ballot"],
  },
  {
    rule: "10",
    trace: "Members judge a command by the ballot at which each of them accepted it, and their states diverge.",
    plants: ["led-command-is-judged-by-the-accepting-ballot"],
  },
  {
    rule: "11",
    trace: "A member that no longer leads answers a read.",
    plants: ["read-without-a-round", "read-round-of-before"],
  },
  {
    rule: "11",
    trace: "As many rounds are open as may be. A write is acknowledged, and then a read arrives.",
    plants: ["read-joins-the-last-open-round"],
  },
  {
    rule: "11",
    trace: "The number of a read is used again after a restart.",
    plants: ["read-of-a-later-boot-is-answered"],
  },
  {
    rule: "11",
    trace: "A read is answered before this member has applied what was chosen when the read was confirmed.",
    plants: ["read-before-its-slot-is-applied"],
  },
  { rule: "11", trace: "A read that no leader confirms is never answered.", plants: ["unconfirmed-read-is-dropped"] },
  { rule: "12", trace: "A transfer fails while proposals wait for it.", plants: ["failed-transfer-blocks-proposals"] },
  {
    rule: "12",
    trace: "Leadership goes to a member that does not have the whole log yet.",
    plants: ["transfer-does-not-wait"],
  },
  {
    rule: "12",
    trace: "A resigns, and A and C promise the ballot of B before B's slow disk has it. B must not propose yet.",
    plants: ["successor-leads-before-its-sync"],
  },
  { rule: "13", trace: "C promises 5, loses its disk and votes again.", plants: ["lost-disk-votes-again"] },
  {
    rule: "13",
    trace: '{A,B,C} are bootstrapped by name. C loses its volume, and a fresh "C" matches the name.',
    plants: ["bootstrapped-by-name"],
  },
  { rule: "13", trace: "A volume is restored from an old copy.", plants: ["copied-volume-is-admitted"] },
  {
    rule: "13a",
    trace: "A and B lose their disks while C keeps the data.",
    plants: ["bootstraps-without-all", "bootstraps-beside-data"],
  },
  {
    rule: "13a",
    trace: "B is still saving A's record when A loses its disk, returns and finds everybody empty.",
    plants: ["bootstrap-trusts-one-survey"],
  },
  {
    rule: "13a",
    trace: "The save of a record reports an error, but has reached the disk.",
    plants: ["failed-save-is-forgotten"],
  },
  {
    rule: "13a",
    trace: "One member has another list, or forbids a new cluster.",
    plants: ["lists-are-not-compared", "existing-is-ignored"],
  },
  {
    rule: "13a",
    trace: "An empty process has the name of a member that is alive, lives elsewhere or was removed. Or it has no key.",
    plants: ["restarting-self-is-replaced", "replaces-from-anywhere", "replaces-without-key", "removed-member-returns"],
  },
  {
    rule: "13a",
    trace: "A member loses its disk again while it replaces its old self.",
    plants: ["lost-learner-stays"],
  },
  {
    rule: "13a",
    trace: "A bootstraps a cluster alone, and B and C are added. A loses its disk, and starts with the same command.",
    plants: ["single-member-does-not-listen", "single-member-ignores-late-calls"],
  },
  {
    rule: "14",
    trace:
      "A bit flips in a chosen slot on one acceptor, another holder crashes, and the member without the slot is elected.",
    plants: ["bad-batch-ends-the-log"],
  },
  {
    rule: "14",
    trace: "A bit flips in the last acknowledged record. Nothing valid follows it.",
    plants: ["bad-end-is-unwritten"],
  },
  {
    rule: "14",
    trace: "A power cut leaves the later pages of a batch, but not the earlier ones.",
    plants: ["torn-batch-is-corrupt"],
  },
  { rule: "14", trace: "The end of a log is zeroed after a clean stop.", plants: ["sync-watermark-is-ignored"] },
  { rule: "14", trace: "A bit flips in a file of a running member.", plants: ["corruption-fences-a-running-member"] },
  { rule: "15", trace: "A sync fails, and the member carries on.", plants: ["failed-sync-is-ignored"] },
  {
    rule: "15",
    trace: "The leader's disk is full and stays full. It must hand over.",
    plants: ["full-leader-goes-on"],
  },
  {
    rule: "15",
    trace: "A disk is full, and there is no room for promises, barriers and deletes.",
    plants: ["no-reserve"],
  },
  {
    rule: "16",
    trace: "(a) A resumes at ballot 5 above a change that it learned from B, and that was chosen at ballot 1.",
    plants: ["entered-without-its-quorum"],
  },
  {
    rule: "16",
    trace: "(b) Slot k is still in flight when slot k+1, a membership change, is chosen.",
    plants: ["new-voters-decide-below", "entered-before-it-is-chosen"],
  },
  {
    rule: "16",
    trace:
      "A late accept from the old voters' leader arrives after a change ([found by the model](../explanation/why-it-is-safe.md#what-the-model-found)).",
    plants: ["chosen-without-its-promise"],
  },
  { rule: "16", trace: "A second change is requested before the first is done.", plants: ["second-change-at-once"] },
  { rule: "16", trace: "A cluster begins from the state of another.", plants: ["restore-invents-a-change"] },
  {
    rule: "16",
    trace: "A new leader changes the membership before it knows what the previous one did.",
    plants: ["change-before-the-barrier"],
  },
  {
    rule: "16a",
    trace: "Slot k is chosen by {A,D,E}. E and then D are removed and deleted, and A loses its disk.",
    plants: ["done-when-chosen"],
  },
  {
    rule: "16a",
    trace: "The leader of a change crashes before the change is done. The next leader assumes that it is.",
    plants: ["inherited-change-counts-as-done"],
  },
  { rule: "17", trace: "A learner's vote completes a quorum.", plants: ["learner-counts"] },
  { rule: "17", trace: "A restored member must add the other listed members.", plants: ["restore-adds-no-members"] },
  {
    rule: "18",
    trace: "D leaves {A,B,C,D}, learns of it and stops. A crashes, and B and C need D.",
    plants: ["leaver-answers-nothing"],
  },
  {
    rule: "18",
    trace: "D joins {A,B,C}. A gets the change chosen and crashes. C does not know of it yet and must not ignore D.",
    plants: ["unknown-candidate-is-ignored"],
  },
  { rule: "18", trace: "A removed member campaigns.", plants: ["removed-member-campaigns"] },
  {
    rule: "19",
    trace: "Two quorums have no member in common.",
    plants: ["half-is-a-quorum", "quorums-do-not-meet"],
  },
  {
    rule: "20",
    trace: "A member crashes while it takes, sends or installs a snapshot.",
    plants: ["snapshot-is-not-synced", "cut-before-the-snapshot"],
  },
  {
    rule: "20",
    trace: "A snapshot lacks part of the state.",
    plants: ["snapshot-forgets-idempotency-keys", "restored-sessions-lose-their-order"],
  },
  {
    rule: "21",
    trace: "Segment 3 holds promise 9 and is deleted. After a restart the member accepts a late message at 8.",
    plants: ["cut-log-forgets-promises"],
  },
  {
    rule: "21",
    trace: "Installing a snapshot removes an accepted slot above it.",
    plants: ["installing-drops-entries-above"],
  },
  {
    rule: "22",
    trace: "Sequence number 5 arrives before 4, through another member.",
    plants: ["session-keeps-its-newest-result"],
  },
  {
    rule: "22",
    trace: "The write that took a lock arrives again after the release.",
    plants: ["late-duplicate-takes-the-lock"],
  },
  { rule: "22", trace: "A write is retried after its session has ended.", plants: ["session-that-ended-executes"] },
  { rule: "22", trace: "A forwarded write is sent again after its link broke.", plants: ["forward-is-repeated"] },
  {
    rule: "22",
    trace: "The answer to a forwarded write from before a restart matches one sent after it.",
    plants: ["forwards-numbered-from-one"],
  },
  {
    rule: "22",
    trace: "An idempotency key is used again within its window.",
    plants: ["idempotency-key-is-forgotten", "log-time-by-wall-clock"],
  },
  {
    rule: "22",
    trace: "An idempotency key is used again for another write.",
    plants: ["key-with-another-body-executes"],
  },
  {
    rule: "22",
    trace: "An unknown outcome is reported as a failure, or the result of another write as one's own.",
    plants: ["unknown-is-reported-as-failed", "superseded-is-reported-as-chosen"],
  },
  {
    rule: "22",
    trace: "A client outlives its cluster, and offers its session and its revisions to the next one.",
    plants: ["named-cluster-is-not-checked", "restore-reuses-numbers"],
  },
  {
    rule: "23",
    trace: "A holder is paused until another has the lock. Then its last write arrives.",
    plants: ["guard-always-holds"],
  },
  {
    rule: "23",
    trace: "Contenders wait for their turn on members that lag, restart or lose their leader.",
    plants: [
      "turn-comes-too-early",
      "lagging-member-denies-a-key",
      "next-holder-is-not-woken",
      "ended-queue-keeps-its-waiters",
    ],
  },
  {
    rule: "24",
    trace: "A reader is too slow for the changes, and then goes on.",
    plants: ["slow-reader-misses-changes"],
  },
  { rule: "24", trace: "A watch continues on a member that is behind.", plants: ["watch-does-not-wait"] },
  { rule: "24", trace: "A member is cut off, and looks quiet.", plants: ["cut-off-member-serves-watches"] },
  {
    rule: "25",
    trace: "Log time stands at 100.0. A renewal sent at 100.9 is judged as of 100.0 and ends 0.9 s early.",
    plants: ["lease-is-judged-by-old-time", "ttl-counts-from-old-time"],
  },
  {
    rule: "25",
    trace: "A key with a TTL is deleted, and its lease stays.",
    plants: ["implicit-lease-outlives-its-key"],
  },
  { rule: "25", trace: "Nobody writes, so the lock of a dead holder never ends.", plants: ["log-time-needs-writes"] },
  {
    rule: "25",
    trace: "After an outage, the new leader ends every lease before anybody can renew one.",
    plants: ["outage-ends-leases"],
  },
  {
    rule: "25",
    trace:
      "The members change, and so does the leader. It grants a lease, and then applies an entry of its predecessor, whose clock was ahead.",
    plants: ["time-of-a-deposed-leader-counts"],
  },
  {
    rule: "25",
    trace: "Two clients renew their leases in one command, and one of the leases has ended.",
    plants: ["lost-lease-refuses-other-renewals", "renewals-swap-their-answers"],
  },
  {
    rule: "25",
    trace: "All members restart. For as long as the log covers, no lease ends, not even that of a dead holder.",
    plants: ["restart-stops-log-time"],
  },
  {
    rule: "25",
    trace:
      "A former leader loads a snapshot that covers its last entry of log time. When it leads again, no lease ends.",
    plants: ["snapshot-swallows-proposals"],
  },
  {
    rule: "25",
    trace: "A client holds a lock while its cluster is recovered or restored.",
    plants: ["new-cluster-ends-leases", "inherited-lease-runs-on"],
  },
  {
    rule: "25a",
    trace: "One of three members is new, leads and grants a lock. The two old ones refuse the same entry.",
    plants: ["state-is-raised-too-early"],
  },
  {
    rule: "26",
    trace: "1,000 slots of 1 MiB are in flight, and a promise with all of them exceeds the frame limit.",
    plants: ["promise-in-one-message", "unchosen-without-a-bound"],
  },
  {
    rule: "7",
    trace: "Every sync takes 250 ms. A campaign needs two in a row, and times out before the second ends.",
    plants: ["campaign-ignores-slow-disks"],
  },
  {
    rule: "11",
    trace: "A follower asks again for a read index before the reply can arrive, and then drops that reply.",
    plants: ["late-read-index-is-dropped"],
  },
  {
    rule: "9a",
    trace: "A follower's disk hangs. It still answers heartbeats, and clients keep coming to it.",
    plants: ["hung-follower-is-ready"],
  },
  {
    rule: "9a",
    trace: "One follower's disk hangs, and an operator removes the other follower. No write succeeds again.",
    plants: ["hung-voter-counts-as-live"],
  },
  {
    rule: "9a",
    trace:
      "One follower's disk hangs, and the other follower stops. The leader has contact with a quorum, and commits nothing.",
    plants: ["leader-that-cannot-commit-is-ready"],
  },
  {
    rule: "9a",
    trace:
      "A follower is 32 MiB behind, in a few large slots. It answers no read while it catches up over a slow link.",
    plants: ["lag-is-counted-in-slots"],
  },
  {
    rule: "11a",
    trace: "A member restarts, and a client reads its state before the WAL is replayed.",
    plants: ["read-before-the-replay"],
  },
  {
    rule: "26",
    trace:
      "Large values queue up on a link of 20 Mbit/s. The leader takes them for lost, and fills the link with copies.",
    plants: ["timeout-resends-entries"],
  },
  {
    rule: "26",
    trace: "A member is 32 MiB behind, and far away. It must catch up at the speed of the link, and delay no write.",
    plants: ["one-part-per-round-trip", "writes-wait-for-a-lagging-member"],
  },
];
