import { run } from "./run-command.ts";

/** The iptables chain of the tests. It comes before all other rules. */
const CHAIN = "TEST-CHAOS";

/** Which packets of a pod are dropped. */
export type Cut =
  /** All of them, including those from and to the API server and DNS. */
  | "whole"
  /** Its messages. Its TCP acknowledgements still arrive, so connections stay open. */
  | "mute"
  /** Messages to it. */
  | "deaf";

async function iptables(...args: readonly string[]): Promise<void> {
  // -w: another process may briefly hold the lock.
  await run("iptables", ["-w", "10", ...args]);
}

/** Drops packets of a pod, but not those of the kubelet's probes. Resolves with a function that ends it. */
export async function cutOff(podIp: string, hostIp: string, cut: Cut): Promise<() => Promise<void>> {
  const message = ["-p", "tcp", "--tcp-flags", "PSH", "PSH"];
  const rules = {
    whole: [
      ["-s", podIp],
      ["-d", podIp],
    ],
    mute: [[...message, "-s", podIp]],
    deaf: [[...message, "-d", podIp]],
  }[cut].map((match) => [...match, "-j", "DROP"]);
  // Let the answers to the kubelet's probes through.
  return addRules([["-s", podIp, "-d", hostIp, "-p", "tcp", "--sport", "7400", "-j", "RETURN"], ...rules]);
}

/** Appends iptables rules to the chain of the tests. Resolves with a function that removes them. */
export async function addRules(all: readonly (readonly string[])[]): Promise<() => Promise<void>> {
  await makeChain();
  for (const rule of all) await iptables("-A", CHAIN, ...rule);
  return async () => {
    for (const rule of all) await iptables("-D", CHAIN, ...rule);
  };
}

async function makeChain(): Promise<void> {
  await iptables("-N", CHAIN).catch(() => {});
  for (const from of ["FORWARD", "INPUT"]) {
    await iptables("-C", from, "-j", CHAIN).catch(() => iptables("-I", from, "1", "-j", CHAIN));
  }
}
