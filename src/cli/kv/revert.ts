import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import type { Command } from "commander";
import { rangeOf } from "../../api/bytes.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count, printableJson } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { editOf, sideBySide } from "../../kv/apply/compare.ts";
import { type Edit, Plan } from "../../kv/apply/plan.ts";
import type { PlanWriter } from "../../kv/apply/plan-writer.ts";
import { Skipped } from "../../kv/apply/skipped.ts";
import { orAdvise } from "../../backup/files/local-files.ts";
import { type Keys, readKeys, saveKeys, type Source } from "../../kv/revert/key-file.ts";
import { RevertDirectory } from "../../kv/revert/revert-directory.ts";
import { keysInCluster, savePast } from "../../kv/revert/read-past-keys.ts";
import type { PointFlags } from "../../backup/restore/point-flags.ts";
import type { KubernetesFlags } from "../../kubernetes/connect-to-pods.ts";
import { collectUnderPressure } from "../../server/process/gc-under-pressure.ts";
import { availableBytes } from "../../server/process/process-memory.ts";
import { includesKey } from "../../store/key-range.ts";
import { connectRaw } from "../connect.ts";
import { narrator, withProgress } from "../progress.ts";
import { confirm } from "../question.ts";
import { clusterOf, OUTSIDE_THE_POD, writeOptionsOf } from "./calls.ts";
import { undoLine } from "./revert-line.ts";
import { announceSteps, limitOf, type PlanFlags, showPlan, writePlan } from "./show-and-write.ts";

const { say } = narrator;
const UNTRIMMED = "An undo would also overwrite keys that this revert has not reached.";

interface RevertFlags extends PlanFlags, PointFlags, Partial<KubernetesFlags> {
  readonly archive?: string;
  readonly undo?: string;
  readonly ifCluster?: string;
  readonly onlyDeleted?: true;
  readonly allKeys?: true;
  readonly directory: string;
}

export async function revert(prefix: string, flags: RevertFlags, command: Command): Promise<void> {
  checkUsage(prefix, flags, command);
  const { revision, time, archive, undo, kubernetes } = flags;
  const { guards } = writeOptionsOf(flags);
  await using client = connectRaw(flags.endpoint);
  // Make a cheap read first, so that an unavailable cluster or a missing permission fails before the slow work.
  await client.read({ ...rangeOf(prefix), type: "range", revision: 0, limit: 1, only: "count" }, {});
  const { clusterLeft } = client;
  const cluster = await clusterOf(client);
  if ((flags.ifCluster ?? cluster) !== cluster)
    throw otherCluster(flags.ifCluster, cluster, "Check --endpoint, SYNOD_ENDPOINT and your Kubernetes context.");
  const request = [cluster, prefix, revision, time, archive, flags.cluster, undo];
  await using directory = await RevertDirectory.open(flags.directory, request).catch(orAdvise(OUTSIDE_THE_POD));
  const hadPast = existsSync(directory.past);
  if (undo === undefined) {
    if (archive !== undefined) collectUnderPressure(availableBytes());
    const inJob =
      kubernetes === undefined
        ? undefined
        : (await import("../../kubernetes/archived-keys.ts")).archivedKeys.bind(null, {
            ...flags,
            kubernetes,
            prefix,
            say,
          });
    await savePast(directory.past, { client, cluster, range: rangeOf(prefix), archive, inJob }, flags, narrator);
  }
  await using plan = new Plan(directory.path);
  const { sources, compared, skipped } = await compare(client, prefix, undo ?? directory.past, flags, plan);
  if (flags.dryRun && !hadPast) await rm(directory.past, { force: true });
  if (undo !== undefined) requireUndoFile(undo, sources.wanted, cluster, flags);
  // If no key matches now or in the past, the prefix is wrong, unless an earlier run of this revert deleted them.
  if (compared === 0 && (await directory.replaced()).length === 0)
    throw badRequest(
      `No key has the prefix ${printableJson(prefix)} in cluster ${cluster}, and none had at revision ${sources.wanted.revision}.`,
    );
  const keys = prefix === "" ? "all keys" : `the keys with the prefix ${printableJson(prefix)}`;
  say(
    `This puts ${undo === undefined ? keys : "the replaced keys"} back as they were at revision ${sources.wanted.revision}, in cluster ${cluster}.`,
  );
  if (flags.cluster?.startsWith(cluster) === false) say(`The keys come from another cluster, ${flags.cluster}.`);
  if (plan.size > 0) await showPlan(plan, limitOf(flags));
  process.stderr.write(String(skipped));
  await announceSteps(plan, guards);
  if (plan.size === 0) say("There is nothing to revert.");
  if (flags.dryRun) return;
  if (plan.size > 0) {
    say(`The directory ${flags.directory} keeps the values that this replaces.`);
    await confirm(`Revert ${count(plan.size, "key")}?`, flags);
    const replaced = directory.replacedAt(sources.now.revision);
    const keep = (edits: AsyncIterable<Edit>): Promise<void> =>
      saveKeys(replaced, replacedBy(edits, { ...sources.now, cluster }));
    await keep(plan.edits());
    const directoryFlag = command.getOptionValueSource("directory") === "cli" ? ["--directory", flags.directory] : [];
    for (const file of await directory.replaced())
      say(
        `To undo ${file === replaced ? "this" : "an earlier run"}: ${undoLine(command, prefix, "--undo", file, ...directoryFlag)}`,
      );
    // If the revert stops early, save only the keys that it has reached, so that an undo leaves the others alone.
    const onStop = (writer: PlanWriter): Promise<void> =>
      keep(writer.reached()).catch(({ message }: Error) => narrator.warn(`${UNTRIMMED} ${message}`));
    const deletesFirst = plan.counts.delete > 0;
    if ((await writePlan("revert", client, plan, { guards, clusterLeft, deletesFirst, onStop })) === null) return;
    say(`Reverted ${count(plan.size, "key")}.`);
  }
  await rm(directory.past, { force: true });
}

async function* replacedBy(edits: AsyncIterable<Edit>, source: Source): Keys {
  for await (const { key, before } of edits) yield { key, ...(before && { value: before }) };
  return source;
}

function checkUsage(prefix: string, { revision, time, undo, allKeys }: RevertFlags, command: Command): void {
  // Require --all-keys with an empty prefix, so that an unset shell variable cannot revert all keys by accident.
  if ((prefix === "") !== (allKeys === true))
    command.error('error: to revert every key, give both the empty prefix "" and --all-keys');
  if ((revision ?? time ?? undo) === undefined)
    command.error("error: give --revision or --time. `synod kv history PREFIX` finds the revision of a mistake");
}

/**
 * Throws unless the file for `--undo` comes from a revert of this cluster, or of the one in --cluster. A pasted command
 * could otherwise change the wrong cluster, for example through a different SYNOD_ENDPOINT.
 */
function requireUndoFile(file: string, { cluster: source }: Source, target: string, flags: RevertFlags): void {
  if (source === undefined)
    throw badRequest(`${file} has no values that a revert has replaced. For an export, use \`synod kv import\`.`);
  if (source === (flags.cluster ?? target)) return;
  if (source === target) throw badRequest(`${file} comes from cluster ${source}. Leave out --cluster.`);
  throw otherCluster(source, target, `To copy the keys on purpose, add --cluster ${source}.`);
}

function otherCluster(meant: string | undefined, target: string, advice: string): SynodError {
  return new SynodError(
    "SYNOD_ERR_OTHER_CLUSTER",
    `This revert is meant for cluster ${meant}, but the endpoint leads to cluster ${target}. Nothing was changed. ${advice}`,
  );
}

interface Comparison {
  readonly sources: Record<"now" | "wanted", Source>;
  /** The number of keys that exist on either side, whether or not they differ. */
  readonly compared: number;
  readonly skipped: Skipped;
}

/** Fills the plan. The file for `--undo` lists only some keys, and the others are left alone. */
async function compare(
  client: RawClient,
  prefix: string,
  past: string,
  flags: RevertFlags,
  plan: Plan,
): Promise<Comparison> {
  const [range, skipped, isUndo] = [rangeOf(prefix), new Skipped(flags.limit), flags.undo !== undefined];
  let compared = 0;
  const sources = await withProgress("comparing", (report) =>
    sideBySide(keysInCluster(client, range, 0, report), readKeys(past), async (sides) => {
      if (includesKey(range, sides.key)) compared += 1;
      else if (isUndo)
        throw badRequest("That revert replaced keys outside this prefix. Give its own prefix. Nothing was changed.");
      else return;
      const edit = isUndo && sides.wanted === null ? null : editOf(sides, skipped);
      if (edit === null) return;
      if (flags.onlyDeleted && edit.before !== undefined) skipped.add("that somebody wrote since", edit.key);
      else await plan.add(edit);
    }),
  );
  return { sources, compared, skipped };
}
