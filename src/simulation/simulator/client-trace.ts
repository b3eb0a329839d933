import type { Violation } from "../linearizability/checker.ts";
import type { Operation, Outcome } from "../linearizability/operation.ts";

const MAX_OPERATIONS = 20;
const MAX_VALUE = 24;
const NS_PER_MS = 1_000_000;

/**
 * The clients' view of a violation, as lines for the trace of the run: the operations that show the violation, and the
 * closest other operations on that key, 20 in total. The operation that the violation lists first is marked.
 */
export function clientTrace({ key, operations: shown }: Violation, all: readonly Operation[]): string[] {
  const [first] = shown;
  if (first === undefined) return [];
  const distance = ({ invokeNs }: Operation): number => Math.abs(invokeNs - first.invokeNs);
  const others =
    key === undefined
      ? []
      : all.filter((operation) => operation.key === key).toSorted((a, b) => distance(a) - distance(b));
  const picked = [...new Set([...shown, ...others])].slice(0, MAX_OPERATIONS);
  const events = picked.flatMap((operation) => {
    const mark = operation === first ? " <== here" : "";
    const { client, member, invokeNs, returnNs } = operation;
    return [
      { atNs: invokeNs, text: `client ${client} starts: ${requestText(operation)}${mark}` },
      {
        atNs: returnNs,
        text: `client ${client} ends: ${requestText(operation)}: ${outcomeText(operation)} (member ${member}, started at ${timeText(invokeNs)})${mark}`,
      },
    ];
  });
  return events.toSorted((a, b) => a.atNs - b.atNs).map(({ atNs, text }) => `${timeText(atNs)} ${text}`);
}

function timeText(atNs: number): string {
  return (atNs / NS_PER_MS).toFixed(3);
}

function requestText(operation: Operation): string {
  switch (operation.op) {
    case "read":
    case "delete":
      return `${operation.op} ${operation.key}`;
    case "write":
      return `write ${operation.key}=${valueText(operation.value)}`;
    case "cas":
      return `write ${operation.key}=${valueText(operation.value)} if its revision is ${operation.prevRevision}`;
    case "cad":
      return `delete ${operation.key} if its revision is ${operation.prevRevision}`;
  }
}

function outcomeText(outcome: Outcome): string {
  if (outcome.outcome !== "ok") return `${outcome.outcome === "fail" ? "failed" : "outcome unknown"}, ${outcome.code}`;
  const { result } = outcome;
  switch (result.is) {
    case "value":
      return `${valueText(result.value)} at revision ${result.revision}`;
    case "written":
      return `done at revision ${result.revision}`;
    case "absent":
      return "absent";
    case "refused":
      return "refused: it has another revision";
  }
}

function valueText(value: string): string {
  return value.length <= MAX_VALUE ? value : `${value.slice(0, MAX_VALUE)}…`;
}
