/** Where a state stands between two entries of the log. `slot` is the last one that had commands. */
export interface Position {
  readonly slot: number;
  readonly revision: number;
  readonly checksum: number;
}
