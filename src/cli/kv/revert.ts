import { rm } from "node:fs/promises";
import type { Command } from "commander";
import { rangeOf } from "../../api/bytes.ts";
import type { LockGuard } from "../../api/conditional-write.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { ignoredSignals } from "../../base/system/nohup.ts";
import { count, printableJson } from "../../base/text/printable.ts";
import { orAborted } from "../../base/time/abort-signals.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { orAdvise } from "../../backup/files/local-files.ts";
import { keysToReplace } from "../../backup/revert/difference.ts";
import { readKeys, saveKeys, type Source } from "../../backup/revert/key-file.ts";
import { Preview } from "../../backup/revert/preview.ts";
import { RevertDirectory } from "../../backup/revert/revert-directory.ts";
import { keysInCluster, savePast } from "../../backup/revert/read-past-keys.ts";
import { type RevertFiles, WriteBack } from "../../backup/revert/write-back.ts";
import type { PointFlags } from "../../backup/restore/point-flags.ts";
import type { KubernetesFlags } from "../../controller/pods/connect-to-pods.ts";
import { collectUnderPressure } from "../../server/process/gc-under-pressure.ts";
import { availableBytes } from "../../server/process/process-memory.ts";
import { connectRaw } from "../connect.ts";
import { reportPartialFailure } from "../exit-codes.ts";
import { narrator, withProgress } from "../progress.ts";
import { confirm } from "../question.ts";
import { clusterOf, type GuardFlags, OUTSIDE_THE_POD, writeOptionsOf } from "./calls.ts";
import { undoLine } from "./revert-line.ts";

const { say } = narrator;
const UNTRIMMED = "An undo would also overwrite keys that this revert has not reached.";

interface RevertFlags extends GuardFlags, PointFlags, Partial<KubernetesFlags> {
  readonly archive?: string;
  readonly undo?: string;
  readonly ifCluster?: string;
  readonly onlyDeleted?: true;
  readonly allKeys?: true;
  readonly limit: number;
  readonly directory: string;
  readonly yes?: true;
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
  if (undo === undefined) {
    if (archive !== undefined) collectUnderPressure(availableBytes());
    const inJob =
      kubernetes === undefined
        ? undefined
        : (await import("../../controller/pods/archived-keys.ts")).archivedKeys.bind(null, {
            ...flags,
            kubernetes,
            prefix,
            say,
          });
    await savePast(directory.past, { client, cluster, range: rangeOf(prefix), archive, inJob }, flags, narrator);
  }
  const past = undo ?? directory.past;
  const preview = await compare(client, { cluster, prefix }, { past, replaced: directory.preview }, flags);
  if (undo !== undefined) requireUndoFile(undo, preview.sources.past, cluster, flags);
  // If no key matches now or in the past, the prefix is wrong, unless an earlier run of this revert deleted them.
  if (preview.compared === 0 && (await directory.replaced()).length === 0)
    throw badRequest(
      `No key has the prefix ${printableJson(prefix)} in cluster ${cluster}, and none had at revision ${preview.sources.past.revision}.`,
    );
  const keys = prefix === "" ? "all keys" : `the keys with the prefix ${printableJson(prefix)}`;
  say(
    `This puts ${undo === undefined ? keys : "the replaced keys"} back as they were at revision ${preview.sources.past.revision}, in cluster ${cluster}.`,
  );
  if (flags.cluster?.startsWith(cluster) === false) say(`The keys come from another cluster, ${flags.cluster}.`);
  for (const line of preview.lines()) say(line);
  if (preview.writes === 0) say("There is nothing to revert.");
  else {
    say(
      `Clients see the keys change in several steps. The directory ${flags.directory} keeps the values that this replaces.`,
    );
    await confirm(`Revert ${count(preview.writes, "key")}?`, flags);
    const replaced = await directory.keepPreview(preview.sources.now.revision);
    const directoryFlag = command.getOptionValueSource("directory") === "cli" ? ["--directory", flags.directory] : [];
    for (const file of await directory.replaced())
      say(
        `To undo ${file === replaced ? "this" : "an earlier run"}: ${undoLine(command, prefix, "--undo", file, ...directoryFlag)}`,
      );
    if (!(await write(client, { past, replaced }, { total: preview.writes, guards, clusterLeft }))) return;
  }
  await rm(directory.past, { force: true });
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

async function compare(
  client: RawClient,
  { cluster, prefix }: Record<"cluster" | "prefix", string>,
  files: RevertFiles,
  flags: RevertFlags,
): Promise<Preview> {
  const preview = new Preview(flags.limit);
  const scope = {
    cluster,
    range: rangeOf(prefix),
    onlyDeleted: flags.onlyDeleted === true,
    onlyListed: flags.undo !== undefined,
  };
  await withProgress("comparing", (report) => {
    const now = keysInCluster(client, scope.range, 0, report);
    return saveKeys(files.replaced, keysToReplace(now, readKeys(files.past), scope, preview));
  });
  return preview;
}

interface Writing {
  readonly total: number;
  readonly guards: readonly LockGuard[];
  /** Aborts if the client moves to another cluster, for which the preview would be wrong. */
  readonly clusterLeft: AbortSignal;
}

/** Writes the past values back, and reports how far it got. Resolves with whether it wrote all keys. */
async function write(client: RawClient, files: RevertFiles, { total, guards, clusterLeft }: Writing): Promise<boolean> {
  const writes = new WriteBack(files);
  const state = (isExact: boolean): string =>
    `The revert stopped after ${isExact ? "" : "at least "}${writes.written} of ${count(total, "key")}. Run the same command again to see and write the rest.`;
  const interrupted = new AbortController();
  const interrupt = (name: string): void => interrupted.abort(name);
  const stops = (["SIGINT", "SIGTERM", "SIGHUP"] as const).filter((name) => !ignoredSignals.has(name));
  for (const name of stops) process.on(name, interrupt);
  const signal = AbortSignal.any([clusterLeft, interrupted.signal]);
  try {
    await withProgress("reverting", (report) =>
      orAborted(
        writes.run(client, guards, signal, () => report(`${writes.written} of ${total} keys`)),
        interrupted.signal,
      ),
    );
    say(`Reverted ${count(writes.written, "key")}.`);
    return true;
  } catch (error) {
    await writes.forgetUnreached().catch(({ message }: Error) => narrator.warn(`${UNTRIMMED} ${message}`));
    if (interrupted.signal.aborted)
      await new Promise((resolve) => process.stderr.write(`\n${state(false)}\n`, resolve));
    else
      process.exitCode = reportPartialFailure(error, state(error instanceof SynodError && !error.kind.outcomeUnknown));
    return false;
  } finally {
    for (const name of stops) process.off(name, interrupt);
    if (interrupted.signal.aborted) process.kill(process.pid, interrupted.signal.reason);
  }
}
