const CRC32_POLYNOMIAL = 0xedb88320;

/**
 * Corrects `bytes` in place if one flipped bit explains why their CRC-32 is `found` instead of `stored`. Returns
 * whether it does. Each bit changes the checksum in its own way, whatever the other bits are.
 *
 * In 64 KiB, about one in 8,000 larger damages looks like one bit. So only a salvage may use this.
 */
export function correctFlippedBit(bytes: Uint8Array, found: number, stored: number): boolean {
  const difference = found ^ stored;
  // The bit is in the stored checksum itself.
  if ((difference & (difference - 1)) === 0) return true;
  for (let bit = 8 * bytes.length - 1, effect = 1; bit >= 0; bit--) {
    effect = (effect >>> 1) ^ (effect % 2 === 0 ? 0 : CRC32_POLYNOMIAL);
    if (effect !== difference) continue;
    bytes[bit >>> 3] = (bytes[bit >>> 3] as number) ^ (1 << (bit % 8));
    return true;
  }
  return false;
}
