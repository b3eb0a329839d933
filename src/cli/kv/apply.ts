import { createHash } from "node:crypto";
import type { Command } from "commander";
import { rangeOf } from "../../api/bytes.ts";
import { editOf, sideBySide } from "../../kv/apply/compare.ts";
import { HIDDEN, KeyDirectory, parentsOf } from "../../kv/apply/key-directory.ts";
import { Plan } from "../../kv/apply/plan.ts";
import { Skipped } from "../../kv/apply/skipped.ts";
import { pairLine } from "../../kv/export/format.ts";
import { orAdvise, reading } from "../../backup/files/local-files.ts";
import type { Keys } from "../../kv/revert/key-file.ts";
import { keysInCluster } from "../../kv/revert/read-past-keys.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count, printableJson, quoteBytes } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import { connectRaw } from "../connect.ts";
import { DIFFERENT } from "../exit-codes.ts";
import { narrator, withProgress } from "../progress.ts";
import { confirm } from "../question.ts";
import type { EndpointFlags } from "../shared-options.ts";
import { clusterOf, OUTSIDE_THE_POD, writeOptionsOf } from "./calls.ts";
import { revertLine } from "./revert-line.ts";
import { announceSteps, note, type PlanFlags, showPlan, writePlan } from "./show-and-write.ts";

const NEW_DIGEST = "To write the rest, run `synod kv diff` again, and give its new digest.";

interface ApplyFlags extends PlanFlags {
  readonly prune?: true;
  readonly ifDigest?: string;
}

/** `synod kv diff`. */
export async function diff(prefix: string, path: string, flags: EndpointFlags): Promise<void> {
  await using client = connectRaw(flags.endpoint);
  await using plan = new Plan();
  const { digest, skipped } = await compare(client, { prefix, path, prune: true }, plan);
  await showPlan(plan);
  note(`${skipped}Digest: ${digest}`);
  if (plan.size > 0) process.exitCode = DIFFERENT;
}

/** `synod kv apply`. */
export async function apply(prefix: string, path: string, flags: ApplyFlags, command: Command): Promise<void> {
  const { guards } = writeOptionsOf(flags);
  await using client = connectRaw(flags.endpoint);
  await using plan = new Plan();
  const { clusterLeft } = client;
  const { digest, skipped, shared, revision } = await compare(
    client,
    { prefix, path, prune: flags.prune === true },
    plan,
  );
  if (plan.counts.delete > 0 && shared === 0)
    throw badRequest(
      `No key with the prefix ${printableJson(prefix)} has a file in ${path}, so --prune would delete them all. Nothing was changed. ` +
        "Check both names. To replace all keys, first apply without --prune. To delete them, use `synod kv del`.",
    );
  await showPlan(plan);
  note(`${skipped}Digest: ${digest}`);
  if ((flags.ifDigest ?? digest) !== digest)
    throw new SynodError(
      "SYNOD_ERR_PRECONDITION",
      "This diff is not the one of --if-digest, so a key or a file has changed since. Nothing was changed.",
    );
  if (plan.size === 0) return narrator.say("There is nothing to apply.");
  await announceSteps(plan, guards);
  if (flags.dryRun) return;
  const cluster = await clusterOf(client);
  await confirm(`Write ${count(plan.size, "key")} in cluster ${cluster}?`, flags);
  if (plan.counts.delete > 0)
    note(
      `To undo this, until the history is compacted: ${revertLine(command, prefix, "--revision", String(revision), "--if-cluster", cluster)}`,
    );
  const done = await writePlan("apply", client, plan, {
    guards,
    clusterLeft,
    ...(flags.ifDigest && { advice: NEW_DIGEST }),
  });
  if (done !== null) narrator.say(`Applied ${count(done.written, "change")}, up to revision ${done.revision}.`);
}

interface Comparison {
  /** A hash of the keys that differ and their values on both sides, with or without --prune. It has no revision. */
  readonly digest: string;
  readonly skipped: Skipped;
  /** The number of keys that exist in the cluster and as a file. */
  readonly shared: number;
  readonly revision: number;
}

async function compare(
  client: RawClient,
  { prefix, path, prune }: { readonly prefix: string; readonly path: string; readonly prune: boolean },
  plan: Plan,
): Promise<Comparison> {
  const directory = await reading(path, async () => new KeyDirectory(path, prefix));
  const [hash, skipped] = [createHash("sha256"), new Skipped()];
  let shared = 0;
  const names = await reading(path, async () => directory.names());
  const clashes = clashesWith(names);
  const sources = await withProgress("comparing", (report) =>
    sideBySide(keysInCluster(client, rangeOf(prefix), 0, report), filesIn(directory, names), async (sides) => {
      const { key, now, wanted } = sides;
      if (directory.isHidden(key)) return skipped.add(HIDDEN, key);
      if (now && wanted && !now.leased && !isOwnKey(key)) shared += 1;
      const edit = editOf(sides, skipped);
      if (edit === null) return;
      for (const value of [edit.before, edit.after]) hash.update(pairLine({ key, ...(value && { value }) }));
      if (prune || edit.after !== undefined) await plan.add(edit);
      else if (clashes(directory.restOf(key)))
        throw badRequest(
          `The key ${quoteBytes(key)} has no file, and one name cannot be both a file and a directory. Add --prune, or delete it.`,
        );
      else skipped.add("that only --prune deletes", key);
    }),
  ).catch(orAdvise(OUTSIDE_THE_POD));
  return { digest: hash.digest("hex"), skipped, shared, revision: sources.now.revision };
}

/** Returns a test whether a file could not exist beside the files with these `names`. */
function clashesWith(names: readonly string[]): (name: string) => boolean {
  const [files, directories] = [new Set(names), new Set(names.flatMap(parentsOf))];
  return (name) => directories.has(name) || parentsOf(name).some((parent) => files.has(parent));
}

/** Hidden files have no value here, because they are not read. */
async function* filesIn(directory: KeyDirectory, names: readonly string[]): Keys {
  for (const name of names) {
    const key = directory.keyOf(name);
    const value = directory.isHidden(key) ? null : await reading(name, async () => directory.read(name));
    yield { key, ...(value && { value }) };
  }
  return { revision: 0 };
}
