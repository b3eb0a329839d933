/** A time in the form that `--time` takes, or a dash if it is unknown. */
export function timeText(ms: number | undefined): string {
  return ms === undefined ? "-" : new Date(ms).toISOString();
}
