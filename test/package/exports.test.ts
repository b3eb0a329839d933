import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import synod from "../../package.json" with { type: "json" };

/** Users build on these names. Read docs/reference/stability.md before you add or remove one. */
const EXPORTS = {
  ".": `Bytes CallOptions Change Client ClientEvents ClientOptions CloseOptions Condition Consistency Credentials
    ElectionOptions Entry ErrorCode Guard HeldLock HeldLocks HeldPartition HoldState KeyCredentials Leader Lease
    LeaseOptions LeaseStatus ListOptions LockHandle LockOptions LocksHandle Mirror Page PutOptions RangeName
    RangeOptions ReadOptions Registration Schema SemaphoreOptions SignalOption Status Step StepResult SynodClient
    SynodError Tick TickOptions TokenCredentials TransactionRequest TransactionResult UpdateOptions Watch WatchOptions
    WatchedRevision WriteOptions`,
  "./replica": `ApplyContext ErrorCode ExecuteOptions Machine MemberOptions QueryCalls QueryOptions Replica ReplicaEvents
    Snapshots SynodError WaitOptions clone defineMachine startReplica`,
  "./simulate": "Routine SimulateOptions SimulateReport SimulatedClient simulate",
  "./embedded": "Member MemberOptions startMember",
  "./testing": "Cluster ClusterOptions startCluster",
};

/** Types vanish at run time, so this reads the source. Any other form of export shows up as a whole line. */
function namesIn(file: string): string[] {
  const statements = readFileSync(file, "utf8").matchAll(
    /^export (?:(?:type )?\{([^}]+)|(?:async )?function (\w+)|.*)/gm,
  );
  return [...statements].flatMap(([line, list, name]) => list?.match(/\w+(?=\s*(,|$))/g) ?? [name ?? line]).toSorted();
}

it("the packages export exactly these values and types", () => {
  const found = Object.entries(synod.exports).flatMap(([path, targets]) =>
    typeof targets === "string" ? [] : [[path, namesIn(targets["synod-source"])]],
  );
  expect(found).toEqual(Object.entries(EXPORTS).map(([path, names]) => [path, names.split(/\s+/)]));
});
