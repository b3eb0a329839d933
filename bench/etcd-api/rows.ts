import { KEY_SPACE, VALUE_BYTES } from "../workloads.ts";

/** One command of etcd's `benchmark` tool, with a number of clients. */
export interface ApiRow {
  readonly id: string;
  readonly clients: number;
  /** The requests of one round. For `watch`, these are the puts. */
  readonly requests: number;
  /** The tool counts this many operations for each request. */
  readonly opsPerRequest: number;
  /** The goal for synod's rate, relative to etcd's. */
  readonly minRatio: number;
  /** Whether empty responses satisfy the command. */
  readonly echo: boolean;
  args(requests: number): string[];
}

export const RANGE_KEY = "range-key";
/** Each client has this many watches, and each key this many watchers. */
const WATCHERS = 10;
const PUT = ["--key-size=8", `--val-size=${VALUE_BYTES}`, `--key-space-size=${KEY_SPACE}`];
export const CLIENT_COUNTS = [1, 100, 1000];
export const COMMANDS = ["put", "txn-put", "range", "watch", "lease-keepalive"] as const;

type Command = (typeof COMMANDS)[number];

function flagsOf(command: Command, clients: number, requests: number): string[] {
  switch (command) {
    case "put":
    case "txn-put":
      return [...PUT, `--total=${requests}`];
    case "range":
      return [RANGE_KEY, "--consistency=l", `--total=${requests}`];
    case "lease-keepalive":
      return [`--total=${requests}`];
    case "watch":
      return [
        `--streams=${clients}`,
        `--watch-per-stream=${WATCHERS}`,
        `--watched-key-total=${clients}`,
        `--key-space-size=${clients}`,
        "--sequential-keys",
        `--put-total=${requests}`,
      ];
  }
}

function row(command: Command, clients: number): ApiRow {
  const watch = command === "watch";
  const reads = command === "range" || command === "lease-keepalive";
  const connections = Math.ceil(clients / 10);
  return {
    id: `${command}-${clients}`,
    clients,
    requests: clients === 1 ? 400 : watch ? 2000 : reads ? 8000 : 6000,
    opsPerRequest: watch ? WATCHERS : 1,
    minRatio: 1,
    echo: reads,
    args: (requests) => [
      command,
      ...flagsOf(command, clients, requests),
      `--clients=${clients}`,
      `--conns=${connections}`,
    ],
  };
}

export const API_ROWS: readonly ApiRow[] = COMMANDS.flatMap((command) =>
  CLIENT_COUNTS.map((clients) => row(command, clients)),
);
