// Keeps two saves from taking the same name in a bucket, whether or not the store honors `If-None-Match`.
import { randomUUID } from "node:crypto";
import { SynodError } from "../../base/errors/synod-error.ts";
import { nameClaimed } from "./backup-directory.ts";
import { type BackupStore, isMissing } from "./backup-store.ts";
import { wasRefused } from "./bucket-retries.ts";

interface Bucket extends BackupStore {
  tryPut(name: string, bytes: Uint8Array): Promise<boolean>;
}

/**
 * Calls `upload` so that it cannot replace an object. Returns false if the object exists.
 *
 * Some stores, such as Google Cloud Storage, ignore `If-None-Match`. So a save first stores an empty object, its claim,
 * twice. If the store refuses the second upload, the header protects the backup too. Otherwise the claim does: each
 * save lists the claims after storing its own, so at least one of two saves sees the other, and gives up.
 */
export async function uploadIfAbsent(
  bucket: Bucket,
  name: string,
  upload: (needsCondition: boolean) => Promise<boolean>,
): Promise<boolean> {
  const claims = `${name}.claim-`;
  const claim = claims + randomUUID();
  const release = (): Promise<void> => bucket.remove(claim).catch(() => {});
  const releaseAndFail = async (cause: unknown): Promise<never> => {
    await release();
    throw cause;
  };
  await bucket.put(claim, new Uint8Array()).catch(releaseAndFail);
  const hasCondition = !(await bucket.tryPut(claim, new Uint8Array()).catch(() => true));
  if (hasCondition) return release().then(() => upload(true));
  const isOurs = await isFree(bucket, name, claims, claim).catch(releaseAndFail);
  // An upload that failed without a refusal leaves its claim behind, because the store may still complete it.
  const created =
    isOurs &&
    (await upload(false).catch((error: unknown) =>
      wasRefused(error) ? releaseAndFail(error) : Promise.reject(error),
    ));
  await release();
  return created;
}

/** Whether no object has the name. Throws unless `own` is the only object whose name begins with `claims`. */
async function isFree(bucket: Bucket, name: string, claims: string, own: string): Promise<boolean> {
  const listing = await bucket.list(claims);
  // Look for the object after the listing, because another save releases its claim once its upload is complete.
  const exists = await bucket
    .read(name, () => Promise.resolve(true))
    .catch((error: unknown) => (isMissing(error) ? false : Promise.reject(error)));
  if (exists) return false;
  const rival = [...listing.keys()].find((each) => each !== own);
  if (rival !== undefined) throw nameClaimed(bucket.locate(name), bucket.locate(rival));
  if (listing.has(own)) return true;
  throw new SynodError(
    "SYNOD_ERR_BUCKET",
    `The store neither honors If-None-Match nor lists new objects at once, so ${bucket.locate(name)} could replace another backup. Nothing was changed. Use \`synod backup run\`, or another store.`,
  );
}
