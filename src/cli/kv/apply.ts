import { createHash } from "node:crypto";
import { rangeOf } from "../../api/bytes.ts";
import { editOf, sideBySide } from "../../backup/apply/compare.ts";
import { HIDDEN, KeyDirectory } from "../../backup/apply/key-directory.ts";
import { Plan } from "../../backup/apply/plan.ts";
import { Skipped } from "../../backup/apply/skipped.ts";
import { pairLine } from "../../backup/export/format.ts";
import { orAdvise, reading } from "../../backup/files/local-files.ts";
import type { Keys } from "../../backup/revert/key-file.ts";
import { keysInCluster } from "../../backup/revert/read-past-keys.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count, printableJson } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import { connectRaw } from "../connect.ts";
import { DIFFERENT } from "../exit-codes.ts";
import { narrator, withProgress } from "../progress.ts";
import { confirm } from "../question.ts";
import type { EndpointFlags } from "../shared-options.ts";
import { clusterOf, OUTSIDE_THE_POD, writeOptionsOf } from "./calls.ts";
import { announceSteps, note, type PlanFlags, showPlan, writePlan } from "./show-and-write.ts";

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
export async function apply(prefix: string, path: string, flags: ApplyFlags): Promise<void> {
  const { guards } = writeOptionsOf(flags);
  await using client = connectRaw(flags.endpoint);
  await using plan = new Plan();
  const { clusterLeft } = client;
  const { digest, skipped, shared } = await compare(client, { prefix, path, prune: flags.prune === true }, plan);
  if (plan.counts.delete > 0 && shared === 0)
    throw badRequest(
      `No key with the prefix ${printableJson(prefix)} has a file in ${path}, so --prune would delete them all. Nothing was changed. ` +
        "Check both names. To replace all keys, first apply without --prune. To delete them, use `synod kv del --prefix`.",
    );
  await showPlan(plan);
  note(`${skipped}Digest: ${digest}`);
  if (plan.size === 0) return narrator.say("There is nothing to apply.");
  if ((flags.ifDigest ?? digest) !== digest)
    throw new SynodError(
      "SYNOD_ERR_PRECONDITION",
      "This diff is not the one of --if-digest, so a key or a file has changed since. Nothing was changed.",
    );
  await announceSteps(plan, guards);
  if (flags.dryRun) return;
  await confirm(`Write ${count(plan.size, "key")} in cluster ${await clusterOf(client)}?`, flags);
  const done = await writePlan("apply", client, plan, { guards, clusterLeft });
  if (done !== null) narrator.say(`Applied ${count(done.written, "change")}, up to revision ${done.revision}.`);
}

interface Comparison {
  /** A hash of the keys that differ and their values on both sides, with or without --prune. It has no revision. */
  readonly digest: string;
  readonly skipped: Skipped;
  /** The number of keys that exist in the cluster and as a file. */
  readonly shared: number;
}

async function compare(
  client: RawClient,
  { prefix, path, prune }: { readonly prefix: string; readonly path: string; readonly prune: boolean },
  plan: Plan,
): Promise<Comparison> {
  const directory = await reading(path, async () => new KeyDirectory(path, prefix));
  const [hash, skipped] = [createHash("sha256"), new Skipped()];
  let shared = 0;
  await withProgress("comparing", (report) =>
    sideBySide(keysInCluster(client, rangeOf(prefix), 0, report), filesIn(directory), async (sides) => {
      const { key, now, wanted } = sides;
      if (directory.isHidden(key)) return skipped.add(HIDDEN, key);
      if (now && wanted && !now.leased && !isOwnKey(key)) shared += 1;
      const edit = editOf(sides, skipped);
      if (edit === null) return;
      for (const value of [edit.before, edit.after]) hash.update(pairLine({ key, ...(value && { value }) }));
      if (prune || edit.after !== undefined) await plan.add(edit);
      else skipped.add("that only --prune deletes", key);
    }),
  ).catch(orAdvise(OUTSIDE_THE_POD));
  return { digest: hash.digest("hex"), skipped, shared };
}

/** Hidden files have no value here, because they are not read. */
async function* filesIn(directory: KeyDirectory): Keys {
  for (const name of await reading(directory.root, async () => directory.names())) {
    const key = directory.keyOf(name);
    yield directory.isHidden(key) ? { key } : { key, value: await reading(name, async () => directory.read(name)) };
  }
  return { revision: 0 };
}
