------------------------------- MODULE Synod -------------------------------
(****************************************************************************)
(* Election, replication and membership changes of synod.                   *)
(*                                                                          *)
(* Read it from top to bottom: constants and variables, then one action for *)
(* each step of a member, then the invariant. The last part tells the       *)
(* checker which differences between states it may ignore. The rules are in *)
(* ../contributing/rules.md.                                                *)
(* File names are those in ../../src/paxos. README.md                       *)
(* in this directory explains what is left out, and why that is safe.       *)
(*                                                                          *)
(* Messages are never removed. A sent message stays in a variable, and its  *)
(* receiver may act on it at any time, never, or more than once. That       *)
(* covers loss, delay, reordering and duplication.                          *)
(****************************************************************************)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
  Acceptors,      \* The members. Each is an acceptor with one member id.
  MaxBallot,      \* Ballots are 1 to MaxBallot.
  MaxSlot,        \* Slots are 1 to MaxSlot.
  InitialSizes,   \* Possible numbers of voters in the initial configuration.
  ChangeSizes,    \* Possible numbers of voters after the change. {}: no change.
  Gaps,           \* TRUE: acceptors accept slots in any order. FALSE: only without gaps, as acceptor.ts does.
  Reduced,        \* TRUE: leaves out steps and orders of steps that make no difference (see README.md).
  Plant           \* The planted mistake. "none": the protocol as built.

VARIABLES
  promised,  \* Acceptor -> the highest ballot it promised. Durable.
  log,       \* Acceptor -> slot -> the last entry it accepted there. Durable.
  answers,   \* Acceptor -> its promises that may still be counted, with their reports (message "promise").
  acks,      \* Acceptor -> its acknowledgements <<ballot, slot, value>> that may still be counted (message "accepted").
  phase,     \* Ballot -> "open", "leading" or "gone", as the member that opened it knows. Volatile.
  first,     \* Ballot -> the first slot in which its leader proposed. 0 before it leads. Volatile.
  accepts,   \* Ballot -> slot -> the proposed values (message "accept"). Several only with the mistake of rule 5a.
  initial,   \* The voters of the initial configuration.
  change,    \* The voters of the configuration that replaces it. {} until it is proposed.
  chosen,    \* Slot -> the chosen values, each as <<value, lowest ballot>>.
  turn       \* Only if Reduced: the ballot that took the last step.

vars == <<promised, log, answers, acks, phase, first, accepts, initial, change, chosen, turn>>

Ballots == 1..MaxBallot
Slots == 1..MaxSlot

Max(S) == CHOOSE x \in S : \A y \in S : y <= x
Min(S) == CHOOSE x \in S : \A y \in S : y >= x

-----------------------------------------------------------------------------
(* Values. A leader's own entries are its barrier, followed by commands.    *)
(* They differ from those of every other ballot.                            *)
NoOp == 1
Change == 2
Own(b, s) == 10 * b + Cardinality(accepts[b][s])
IsOwn(v, b) == v \div 10 = b

(* An accepted entry (records.ts).                                          *)
Empty == [ballot |-> 0, value |-> NoOp]

-----------------------------------------------------------------------------
(* Quorums and configurations (configuration.ts). The entry at slot i       *)
(* governs the slots above i (rule 16).                                     *)
MajoritiesOf == [C \in SUBSET Acceptors |-> {Q \in SUBSET C : Cardinality(Q) = Cardinality(C) \div 2 + 1}]
HasQuorum(S, C) == 2 * Cardinality(S \cap C) > Cardinality(C)

Proposed(b) == {s \in Slots : accepts[b][s] /= {}}
LastProposed(b) == Max({0} \cup Proposed(b))
ChangeSlots(b) == {s \in Slots : Change \in accepts[b][s]}

(* Whether the changed configuration governs slot s for the leader of b:    *)
(* either it knew that the change was chosen when it started, or the change *)
(* is among its own proposals below s.                                      *)
Changed(b, s) == first[b] > 1 \/ \E i \in ChangeSlots(b) : i < s
Governing(b, s) == IF Changed(b, s) THEN change ELSE initial

(* A member that learns that a slot is chosen also promises the ballot that *)
(* its informant has promised. So everybody who knows that a value is       *)
(* chosen has promised a ballot at which it is. A member that acts in       *)
(* ballot b has promised exactly b, so it knows only what is chosen at b or *)
(* below. The planted mistake reports chosen values without that promise.   *)
MayKnow(b, c) == c[2] <= b \/ Plant = "learned-without-promise"
KnownAt(b, s) == {c[1] : c \in {c \in chosen[s] : MayKnow(b, c)}}
KnownThrough(b) == Max({0} \cup {s \in Slots : \A t \in 1..s : KnownAt(b, t) /= {}})
(* The proposal of b's leader in s is chosen, and the leader may know it.   *)
IsChosen(b, s) == accepts[b][s] \cap KnownAt(b, s) /= {}

-----------------------------------------------------------------------------
Init ==
  /\ promised = [a \in Acceptors |-> 0]
  /\ log = [a \in Acceptors |-> [s \in Slots |-> Empty]]
  /\ answers = [a \in Acceptors |-> {}]
  /\ acks = [a \in Acceptors |-> {}]
  /\ phase = [b \in Ballots |-> "open"]
  /\ first = [b \in Ballots |-> 0]
  /\ accepts = [b \in Ballots |-> [s \in Slots |-> {}]]
  /\ initial \in {C \in SUBSET Acceptors : Cardinality(C) \in InitialSizes}
  /\ change = {}
  /\ chosen = [s \in Slots |-> {}]
  /\ turn = 1

(* If Reduced, ballots take their steps in order (see "What may be left     *)
(* out"). With the mistake above, a lower ballot may follow a higher one.   *)
MayStep(b) == b >= turn \/ Plant = "learned-without-promise"
InOrder(b) == /\ Reduced => MayStep(b)
              /\ turn' = IF Reduced THEN b ELSE turn

-----------------------------------------------------------------------------
(* PHASE 1 (phase-one.ts, and Acceptor.answerPrepare in acceptor.ts).       *)

(* A leader that proposed the change asks the new voters about the slots    *)
(* above it.                                                                *)
Extending(b) == phase[b] = "leading" /\ ChangeSlots(b) /= {} /\ LastProposed(b) < MaxSlot

(* The answers of acceptor a that the candidate of b counts: those to       *)
(* exactly b (rule 2). The planted mistake also counts promises for a       *)
(* ballot that the same member gave up. In that configuration one member    *)
(* uses the odd ballots and another the even ones.                          *)
GivenUpFor(b) == IF Plant = "stale-promise" THEN {c \in Ballots : c < b /\ c % 2 = b % 2 /\ phase[c] = "open"} ELSE {}
CountedFor(a, b) == {p \in answers[a] : p.ballot = b \/ p.ballot \in GivenUpFor(b)}
MayPromise(a, b) ==
  \/ promised[a] < b
  \/ promised[a] = b /\ (Extending(b) \/ Plant = "ballot-reused")
Answers(a, b) == CountedFor(a, b) /= {} \/ MayPromise(a, b)
ReportOf(a, b) == IF CountedFor(a, b) /= {} THEN (CHOOSE p \in CountedFor(a, b) : TRUE).report ELSE log[a]

(* A promise of ballot b by acceptor a. It reports the slots from "from"    *)
(* on.                                                                      *)
Answer(a, b, from) == [ballot |-> b, from |-> from, report |-> [s \in Slots |-> IF s < from THEN Empty ELSE log[a][s]]]

(* Answers that no quorum of b can need are left out.                       *)
Wanted(a, b) ==
  /\ \A p \in answers[a] : p.ballot /= b
  /\ \/ phase[b] = "open" /\ a \in initial \cup change
     \/ Extending(b) /\ a \in change

(* An acceptor promises ballot b and reports its log. It answers everybody. *)
Promise(a) == \E b \in Ballots :
  /\ ~Reduced
  /\ Wanted(a, b)
  /\ MayPromise(a, b)
  /\ promised' = [promised EXCEPT ![a] = b]
  /\ answers' = [answers EXCEPT ![a] = @ \cup {Answer(a, b, 1)}]
  /\ UNCHANGED <<log, acks, phase, first, accepts, initial, change, chosen, turn>>

(* The leader of b resigns, and acceptor a promises the successor's ballot  *)
(* unasked (rule 12; leadership-transfer.ts). Any number of acceptors do    *)
(* so, however late. The successor may never open that ballot. The report   *)
(* leaves out what the leader knows to be chosen. The planted mistake sends *)
(* the promise, but does not keep it.                                       *)
PromiseEarly(a) == \E b \in Ballots : \E next \in (b + 1)..MaxBallot, from \in 1..(KnownThrough(b) + 1) :
  /\ ~Reduced
  /\ phase[b] /= "open" /\ promised[a] = b
  /\ Wanted(a, next)
  /\ promised' = [promised EXCEPT ![a] = IF Plant = "early-not-kept" THEN b ELSE next]
  /\ answers' = [x \in Acceptors |-> {p \in answers[x] : p.ballot /= b} \cup (IF x = a THEN {Answer(a, next, from)} ELSE {})]
  /\ phase' = [phase EXCEPT ![b] = "gone"]
  /\ UNCHANGED <<log, acks, first, accepts, initial, change, chosen, turn>>

(* The members of Q that have not answered b yet do so now. If Reduced,     *)
(* none answers earlier. Afterwards nobody counts the answers to b.         *)
Gather(b, Q) ==
  /\ promised' = [a \in Acceptors |-> IF a \in Q /\ CountedFor(a, b) = {} THEN b ELSE promised[a]]
  /\ answers' = [a \in Acceptors |-> {p \in answers[a] : p.ballot /= b}]

Reported(b, Q, s) == {ReportOf(a, b)[s] : a \in Q} \ {Empty}

(* A candidate counts a report that skips slot s only if it knows what is   *)
(* chosen there (PhaseOne.handlePromise). The planted mistake takes the     *)
(* skipped slot for empty.                                                  *)
MustKnow(b, Q, s) == Plant /= "early-hides-slots" /\ \E a \in Q : \E p \in CountedFor(a, b) : s < p.from

(* For each slot, the value of the highest reported entry, or a no-op in a  *)
(* gap (rule 3). The planted mistake takes any reported value.              *)
Adoptable(b, Q, s) ==
  LET reported == Reported(b, Q, s) IN
  IF MustKnow(b, Q, s) THEN KnownAt(b, s)
  ELSE IF reported = {} THEN {NoOp}
  ELSE {r.value : r \in {r \in reported : Plant = "adopt-any" \/ \A other \in reported : other.ballot <= r.ballot}}

(* What a leader may propose from slot "from" on, after the reports of      *)
(* quorum Q: the adopted values up to the first change among them, or else  *)
(* all of them followed by its own entries. They are proposed at once and   *)
(* delivered in any order, which models pipelining. If the plan stops       *)
(* before the last slot, the leader may propose a change next.              *)
Plans(b, Q, from) ==
  LET last == Max({from - 1} \cup {s \in from..MaxSlot : Reported(b, Q, s) /= {} \/ MustKnow(b, Q, s)})
      adoptions == {f \in [from..last -> UNION {Adoptable(b, Q, s) : s \in from..last}] :
                      \A s \in from..last : f[s] \in Adoptable(b, Q, s)}
      stops(f) == {s \in from..last : f[s] = Change}
      room == IF Plant = "wrong-quorum-below" THEN MaxSlot - 1 ELSE MaxSlot - 2
      ends(f) == IF stops(f) /= {} THEN {Min(stops(f))}
                 ELSE {MaxSlot} \cup (IF change = {} /\ ChangeSizes /= {} THEN (last + 1)..room ELSE {})
  IN UNION {{[s \in from..end |-> IF s <= last THEN f[s] ELSE Own(b, s)] : end \in ends(f)} : f \in adoptions}

Propose(b, plan) ==
  accepts' = [accepts EXCEPT ![b] = [s \in Slots |-> IF s \in DOMAIN plan THEN @[s] \cup {plan[s]} ELSE @[s]]]

(* Where a candidate may start: at the first slot with the initial          *)
(* configuration, or directly above the change with the changed one, if it  *)
(* knows that everything up to the change is chosen. It decides by what it  *)
(* knows at the end of phase 1, because the reports may have told it of the *)
(* change. The planted mistake of trace (b) of rule 16 relies on a chosen   *)
(* change although a slot below it is not chosen.                           *)
(* If Reduced, ballot 1 leads at once. Nobody can report anything to it, so *)
(* it neither asks nor waits.                                               *)
Begins(b) ==
  (IF Reduced /\ b = 1 /\ \E a \in Acceptors : promised[a] > 0 THEN {} ELSE {1})
  \cup {i + 1 : i \in {i \in 2..(MaxSlot - 1) : i <= KnownThrough(b) /\ Change \in KnownAt(b, i)}}
  \cup (IF Plant = "wrong-quorum-below" /\ \E i \in Slots : i > KnownThrough(b) /\ Change \in KnownAt(b, i)
        THEN {KnownThrough(b) + 1} \ {1} ELSE {})

QuorumsAsked(b, C) == IF Reduced /\ b = 1 THEN {{}} ELSE MajoritiesOf[C]

(* A candidate with a quorum of promises leads. It does not matter which    *)
(* member it is.                                                            *)
Lead(b) ==
  /\ phase[b] = "open"
  /\ InOrder(b)
  /\ \E from \in Begins(b) :
       /\ \E Q \in QuorumsAsked(b, IF from = 1 THEN initial ELSE change) :
            /\ \A a \in Q : Answers(a, b)
            /\ \E plan \in Plans(b, Q, from) : Propose(b, plan)
            /\ Gather(b, Q)
       /\ first' = [first EXCEPT ![b] = from]
  /\ phase' = [c \in Ballots |-> IF c = b THEN "leading"
                                 ELSE IF c \in GivenUpFor(b) THEN "gone" ELSE phase[c]]
  /\ UNCHANGED <<log, acks, initial, change, chosen>>

-----------------------------------------------------------------------------
(* MEMBERSHIP CHANGES (leader.ts, reconfiguration.ts; rule 16).             *)

(* Once its barrier and everything below are chosen, a leader may propose a *)
(* change to any other set of voters. There is at most one change.          *)
ProposeChange(b) ==
  LET next == LastProposed(b) + 1
      own == {s \in Slots : \E v \in accepts[b][s] : IsOwn(v, b)}
  IN
  /\ phase[b] = "leading"
  /\ change = {}
  /\ next < MaxSlot \/ (next = MaxSlot /\ Plant = "wrong-quorum-below")
  /\ own /= {}
  /\ \A s \in Proposed(b) : s <= Min(own) => IsChosen(b, s)
  /\ InOrder(b)
  /\ \E C \in SUBSET Acceptors :
       /\ C /= initial
       /\ Cardinality(C) \in ChangeSizes
       /\ change' = C
  /\ accepts' = [accepts EXCEPT ![b][next] = {Change}]
  /\ UNCHANGED <<promised, log, answers, acks, phase, first, initial, chosen>>

(* The leader continues above the change only when everything up to it is   *)
(* chosen and a quorum of the new voters has promised its ballot. It adopts *)
(* what they report. The planted mistake of trace (a) of rule 16 asks       *)
(* nobody; another one does not wait.                                       *)
Extend(b) ==
  LET i == LastProposed(b) IN
  /\ Extending(b)
  /\ Plant = "beyond-unchosen" \/ \A s \in Proposed(b) : IsChosen(b, s)
  /\ InOrder(b)
  /\ \E Q \in (IF Plant = "no-new-promises" THEN {{}} ELSE QuorumsAsked(b, change)) :
       /\ \A a \in Q : Answers(a, b)
       /\ \E plan \in Plans(b, Q, i + 1) : Propose(b, plan)
       /\ Gather(b, Q)
  /\ UNCHANGED <<log, acks, phase, first, initial, change, chosen>>

-----------------------------------------------------------------------------
(* PHASE 2 (Acceptor.answerAccept in acceptor.ts, and phase-two.ts).        *)

(* What acceptor a may accept: entries of a ballot not below its promise,   *)
(* and without a gap unless Gaps. It accepts whether or not it votes in     *)
(* that slot. If Reduced, a member without a vote accepts only what new     *)
(* voters may be asked about, and a slot in which it does not vote is no    *)
(* gap.                                                                     *)
MayAccept(a, b) == promised[a] <= b
Observes(a, b, s) == a \notin Governing(b, s)

WithoutGap(a, b, s) ==
  \/ Gaps
  \/ Reduced /\ s > 1 /\ (Observes(a, b, s) \/ Observes(a, b, s - 1))
  \/ s > 1 /\ log[a][s - 1].ballot = b
  \/ s <= KnownThrough(b) + 1

(* The acceptors of Q accept the values in "picked". Accepting is promising *)
(* (rule 1). A slot is chosen when a quorum of the configuration that       *)
(* governs it has acknowledged the same value at the same ballot (rule 3a). *)
(* Acknowledgements of a value already chosen at their ballot or below are  *)
(* not counted again.                                                       *)
AcceptAll(Q, b, picked) ==
  LET votes(a) == {<<b, s, picked[s]>> : s \in {s \in DOMAIN picked : ~Observes(a, b, s)}}
      acked == TLCEval([a \in Acceptors |-> IF a \in Q THEN acks[a] \cup votes(a) ELSE acks[a]])
      voters(s) == {a \in Acceptors : <<b, s, picked[s]>> \in acked[a]}
      isNew(s) == ~\E c \in chosen[s] : c[1] = picked[s] /\ c[2] <= b
      now == TLCEval([s \in Slots |-> IF s \in DOMAIN picked /\ isNew(s) /\ HasQuorum(voters(s), Governing(b, s))
                                      THEN {c \in chosen[s] : c[1] /= picked[s]} \cup {<<picked[s], b>>} ELSE chosen[s]])
  IN
  /\ promised' = [a \in Acceptors |-> IF a \in Q /\ Plant /= "accept-no-promise" THEN b ELSE promised[a]]
  /\ log' = [a \in Acceptors |-> IF a \in Q THEN [s \in Slots |-> IF s \in DOMAIN picked THEN [ballot |-> b, value |-> picked[s]] ELSE log[a][s]] ELSE log[a]]
  /\ chosen' = now
  /\ acks' = [a \in Acceptors |-> {k \in acked[a] : ~\E c \in now[k[2]] : c[1] = k[3] /\ c[2] <= k[1]}]
  /\ UNCHANGED <<answers, phase, first, accepts, initial, change>>

(* One acceptor accepts one slot.                                           *)
Accept(a) == \E b \in (IF Reduced THEN Ballots \ {MaxBallot} ELSE Ballots), s \in Slots :
  /\ accepts[b][s] /= {}
  /\ log[a][s].ballot /= b
  /\ MayAccept(a, b)
  /\ Reduced /\ Observes(a, b, s) => s > 2 /\ ChangeSizes /= {} /\ (change = {} \/ a \in change)
  /\ WithoutGap(a, b, s)
  /\ InOrder(b)
  /\ \E v \in accepts[b][s] : AcceptAll({a}, b, [t \in {s} |-> v])

(* If Reduced, a whole quorum accepts the highest ballot at once.           *)
AcceptHighest ==
  LET b == MaxBallot
      open == {s \in Proposed(b) : ~IsChosen(b, s)}
      C == Governing(b, Min(open))
      together == {s \in open : Governing(b, s) = C}
  IN
  /\ Reduced
  /\ open /= {}
  /\ InOrder(b)
  /\ \E Q \in MajoritiesOf[C] :
       /\ \A a \in Q : MayAccept(a, b)
       /\ AcceptAll(Q, b, [s \in together |-> CHOOSE v \in accepts[b][s] : TRUE])

-----------------------------------------------------------------------------
(* RESTART (rule 5a). The member that opened ballot b restarts with its     *)
(* disk. It still has its promise, its log and its highest round. It has    *)
(* lost its proposals and the promises that it received, so it never        *)
(* proposes at b again. The planted mistake continues at b. An acceptor     *)
(* that restarts has lost nothing that it ever sent (see README.md).        *)
Restart(b) ==
  /\ phase[b] = "leading" \/ (~Reduced /\ phase[b] = "open")
  /\ InOrder(b)
  /\ IF Plant = "ballot-reused"
     THEN /\ \A s \in Slots : Cardinality(accepts[b][s]) <= 1
          /\ phase' = [phase EXCEPT ![b] = "open"]
          /\ UNCHANGED answers
     ELSE /\ phase' = [phase EXCEPT ![b] = "gone"]
          /\ answers' = [a \in Acceptors |-> {p \in answers[a] : p.ballot /= b}]
  /\ UNCHANGED <<promised, log, acks, first, accepts, initial, change, chosen>>

-----------------------------------------------------------------------------
Next ==
  \/ \E b \in Ballots : Lead(b) \/ ProposeChange(b) \/ Extend(b) \/ Restart(b)
  \/ \E a \in Acceptors : Promise(a) \/ PromiseEarly(a) \/ Accept(a)
  \/ AcceptHighest

Spec == Init /\ [][Next]_vars

(* At most one value is ever chosen per slot.                               *)
Agreement == \A s \in Slots : Cardinality({c[1] : c \in chosen[s]}) <= 1

-----------------------------------------------------------------------------
(* WHAT THE CHECKER MAY IGNORE. Two states count as one if they differ only *)
(* in which acceptor is which. So the states of the acceptors are a bag.    *)
Bag(g) == LET f == TLCEval(g)
              kinds == {f[a] : a \in Acceptors} IN [k \in kinds |-> Cardinality({a \in Acceptors : f[a] = k})]

Everything ==
  <<Bag([a \in Acceptors |-> <<promised[a], log[a], answers[a], acks[a], a \in initial, a \in change>>]),
    phase, first, accepts, change = {}, chosen, turn>>

(* If Reduced, they also count as one if they differ only in what no later  *)
(* step can read.                                                           *)

(* A leader that may still propose more.                                    *)
MayGoOn(b) == ChangeSizes /= {} /\ phase[b] = "leading" /\ LastProposed(b) < MaxSlot /\ (change = {} \/ ChangeSlots(b) /= {})

(* A candidate that may still lead.                                         *)
MayBegin(b) == phase[b] = "open" /\ MayStep(b)

(* The change is chosen or may still be.                                    *)
SlotsOfChange == {s \in Slots : \E b \in Ballots : Change \in accepts[b][s]}
ChangeMayCome ==
  /\ ChangeSizes /= {}
  /\ IF change = {} THEN \E b \in Ballots : MayBegin(b) \/ (MayGoOn(b) /\ MayStep(b))
     ELSE \E s \in SlotsOfChange : chosen[s] = {} \/ \E c \in chosen[s] : c[1] = Change

(* The slots whose reports the candidate or leader of b may still read.     *)
Reads(b) ==
  IF MayBegin(b) THEN Slots
  ELSE IF MayGoOn(b) /\ MayStep(b) THEN {s \in Slots : s > LastProposed(b)} ELSE {}

(* TLCEval only makes TLC compute a value once instead of at each use.      *)
WhatMatters ==
  LET changeMayCome == ChangeMayCome
      reads == TLCEval([b \in Ballots |-> Reads(b)])
      readers == {b \in Ballots : reads[b] /= {}}
      \* Somebody may still accept at b.
      accepting == TLCEval({b \in Ballots : Proposed(b) /= {} /\ MayStep(b)})
      alive == TLCEval(readers \cup accepting)
      \* Only members that may vote in a slot are asked about it.
      voted(a) == {s \in Slots : a \in initial \/ (s > 2 /\ changeMayCome /\ (change = {} \/ a \in change))}
      asks(a) == TLCEval(voted(a) \cap UNION {reads[b] : b \in {b \in readers : promised[a] <= b}})
      mayStillCount(k) == k[1] \in accepting /\
        HasQuorum({a \in Acceptors : promised[a] <= k[1] \/ k \in acks[a]}, Governing(k[1], k[2]))
      \* No entry has the value 0.
      kept(e, a) == [ballot |-> IF e.ballot = promised[a] /\ e.ballot \in accepting THEN e.ballot ELSE 0, value |-> 0]
      entries(a) == LET asked == asks(a) IN [s \in Slots |-> IF s \in asked THEN log[a][s] ELSE kept(log[a][s], a)]
  IN <<Bag([a \in Acceptors |-> <<
          {b \in alive : b < promised[a]},
          entries(a),
          {k \in acks[a] : mayStillCount(k)},
          a \in initial, changeMayCome /\ a \in change>>]),
        [b \in alive |-> <<b \in readers, first[b], accepts[b]>>], change = {}, changeMayCome,
        [s \in Slots |-> {c[1] : c \in chosen[s]}], turn>>

View == IF Reduced THEN WhatMatters ELSE Everything
=============================================================================
