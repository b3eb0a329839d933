/**
 * A frame holds one or more items. Each item is a little-endian u32 header followed by bytes. The top two bits of the
 * header are the item's kind, and the rest is the number of bytes.
 *
 * A message that does not fit in a frame is split into one `FIRST` item and as many `REST` items as needed. The bytes
 * of the `FIRST` item begin with the length of the whole message, as a u32.
 *
 * Only bulk messages are split, and they are sent in order. So at most one message is incomplete at any time. Whole
 * urgent messages may come between its pieces.
 */
export const ITEM_HEADER_BYTES = 4;

/** The size of the message length at the start of a `FIRST` item. */
export const TOTAL_BYTES = 4;

export const WHOLE = 0;
export const FIRST = 1;
export const REST = 2;

const LENGTH_BITS = 30;
const LENGTH_MASK = 2 ** LENGTH_BITS - 1;

export function itemHeader(kind: number, length: number): number {
  return kind * 2 ** LENGTH_BITS + length;
}

export function itemKind(header: number): number {
  return header >>> LENGTH_BITS;
}

export function itemLength(header: number): number {
  return header & LENGTH_MASK;
}
