const MAX_LINES = 30;

/**
 * The part of a failing run's trace to read first: its end. If clients noticed the failure, returns the part that
 * covers their operations instead, merged with the clients' own lines. Every line starts with its time.
 */
export function traceEnd(trace: readonly string[], clients: readonly string[]): string[] {
  const [first, last] = [clients[0], clients.at(-1)];
  if (first === undefined || last === undefined) return trace.slice(-MAX_LINES);
  const meanwhile = trace.filter((line) => timeOf(line) >= timeOf(first) && timeOf(line) <= timeOf(last));
  return [...meanwhile.slice(-MAX_LINES), ...clients].toSorted((a, b) => timeOf(a) - timeOf(b));
}

function timeOf(line: string): number {
  return Number.parseFloat(line);
}
