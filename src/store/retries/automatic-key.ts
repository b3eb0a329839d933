/** No HTTP header can carry this, so it sets these keys apart from those that users choose. */
const MARK = "\0";

/** An idempotency key that synod makes for its own retries, as for each lock and lease. It may be forgotten early. */
export function automaticKey(unique: string): string {
  return MARK + unique;
}

export function isAutomatic(key: string): boolean {
  return key.startsWith(MARK);
}
