import type { RecoveryPlan } from "./recover.ts";

/** Says what a recovery may lose, for the person who asked for it. */
export function risksOf({
  slot,
  knownChosen,
  missing,
  fence,
  corruption,
  walCorrupt,
}: Omit<RecoveryPlan, "member" | "cluster" | "others" | "revision" | "keys" | "archived">): string[] {
  const risks = [`Acknowledged writes after slot ${slot} are lost. This directory cannot tell whether there are any.`];
  if (fence !== null) risks.push(`The directory is fenced (${fence.kind}): ${fence.reason}`);
  for (const found of corruption) if (found !== fence?.reason) risks.push(`The directory is corrupt: ${found}`);
  if (walCorrupt)
    risks.push(
      "Only the intact parts of the log are kept. Acknowledged writes in the other parts are lost, and proposals that they had replaced may take effect.",
    );
  if (slot > knownChosen)
    risks.push(
      `Slots ${knownChosen + 1} to ${slot} were accepted here but may never have been chosen. They are kept, so writes whose outcome is unknown to their clients may take effect.`,
    );
  if (missing.length > 0)
    risks.push(
      `The log lacks ${missing.length} slot(s) up to slot ${slot}, starting with ${missing[0]}. Their writes are lost. Later ones are applied without them, so any of those may have another result, or no effect.`,
    );
  return risks;
}

/** Says whether a restore would lose less than the recovery. `revision` is the end of the archive, if it was read. */
export function archiveRisks(plan: RecoveryPlan, revision: number | undefined): string[] {
  if (revision === undefined)
    return plan.archived ? ["This cluster has an archive, which may be newer. Add --archive to compare them."] : [];
  return revision > plan.revision
    ? [`The archive is newer: it has revision ${revision}. "synod backup restore" would lose less.`]
    : [];
}
