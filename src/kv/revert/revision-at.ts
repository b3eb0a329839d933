import { SynodError } from "../../base/errors/synod-error.ts";
import { timeText } from "../../base/text/times.ts";
import type { RawClient } from "../../client/raw-client.ts";
import type { KeyRange } from "../../store/key-range.ts";
import type { HistorySurvey } from "../../store/queries.ts";

/**
 * The revision that the store had at a time, by the cluster's history. The client must be allowed to read `range`.
 * Throws `SYNOD_ERR_COMPACTED` if the history does not reach that far, and `SYNOD_ERR_NO_RESTORE_POINT` if the time is
 * ambiguous or has not come yet.
 */
export async function revisionAt(client: Pick<RawClient, "read">, range: KeyRange, time: string): Promise<number> {
  const timeMs = Date.parse(time);
  const survey = await client.read({ type: "history", ...range, timeMs: Math.max(0, timeMs) }, {});
  const { revision, lastEarlier, firstLater } = survey;
  if (lastEarlier === 0)
    throw new SynodError(
      "SYNOD_ERR_COMPACTED",
      `The cluster's history does not reach back to ${time}. ${reachOf(survey)}`,
    );
  if (firstLater < lastEarlier)
    throw new SynodError(
      "SYNOD_ERR_NO_RESTORE_POINT",
      `A leader's clock went back, so this time may mean revision ${firstLater - 1} or ${lastEarlier}. Choose with --revision.`,
    );
  if (firstLater > revision && timeMs > Date.now())
    throw new SynodError("SYNOD_ERR_NO_RESTORE_POINT", `${time} is in the future. Check its zone.`);
  return lastEarlier;
}

/** Describes how far back the cluster's history goes, for a message. */
export function reachOf({ oldest, firstMs }: Pick<HistorySurvey, "oldest" | "firstMs">): string {
  const noTime = "no write in it has a time. If new ones get none, `synod status` says why";
  return `It begins at revision ${oldest}, and ${firstMs === undefined ? noTime : `its first time is ${timeText(firstMs)}`}.`;
}
