import { SynodError } from "../../base/errors/synod-error.ts";
import { fetchWith } from "../../security/credentials/authenticated-fetch.ts";
import { requestTo } from "../../console/server/link-token.ts";
import { type Call, exchange, requireOk } from "../../engine/calls/http-call.ts";
import { readClusterFile } from "../cluster-file.ts";
import type { LocalNode } from "../local-node.ts";

/** The actions that the manager can perform on a node's process. */
export const NODE_ACTIONS = ["stop", "kill", "pause", "resume", "start"] as const;

export type NodeAction = (typeof NODE_ACTIONS)[number];

/** The actions that suit a node in each state. */
export const ACTIONS_BY_STATE: Readonly<Record<LocalNode["state"], readonly NodeAction[]>> = {
  running: ["kill", "pause", "stop"],
  paused: ["resume", "kill"],
  stopped: ["start"],
  killed: ["start"],
  crashed: ["start"],
};

export function isNodeAction(text: string): text is NodeAction {
  return (NODE_ACTIONS as readonly string[]).includes(text);
}

/** The timeout of a request to `synod dev`. It is longer than stopping or starting a node takes. */
const ACTION_MS = 45_000;

/** Sends a request to the process of `synod dev`, and resolves with the body of its answer. */
export async function callManager(
  directory: string,
  method: Call["method"],
  path: string,
  timeoutMs = ACTION_MS,
): Promise<string> {
  const { url, headers } = requestTo(readClusterFile(directory).manager, path);
  const answer = await exchange({ method, url, headers, timeoutMs, fetch: fetchWith() }).catch((error: unknown) => {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_UNREACHABLE") throw error;
    throw new SynodError(
      "SYNOD_ERR_UNREACHABLE",
      `The local cluster in ${directory} is no longer running. Start it with \`synod dev\`.`,
    );
  });
  return requireOk(url, answer).body.toString("utf8");
}
