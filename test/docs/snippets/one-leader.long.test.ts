import { expect, it, onTestFinished } from "vitest";
import { startCluster } from "../../../src/local/testing/index.ts";
import { Program } from "../../harness/program.ts";
import { ROOT } from "../../harness/paths.ts";
import { BLOCKS } from "./blocks.ts";

const invoicesOf = ({ output }: Program): number[] => (output.match(/(?<=sends invoice )\d+/g) ?? []).map(Number);

it("the README's example runs on one of three replicas, and hands over on SIGTERM", async () => {
  await using cluster = await startCluster();
  const block = BLOCKS.find(({ page, code }) => page === "README.md" && code.includes("whileLeading"));
  const code = String(block?.code)
    .replace('"synod-client"', '"synod"')
    .replace("127.0.0.1:7400", cluster.endpoints.join());
  const command = [process.execPath, "--conditions=synod-source", "--input-type=module-typescript", "-e", code];
  const replicas = new Set([1, 2, 3].map(() => new Program(command, {}, ROOT)));
  onTestFinished(() => replicas.forEach(({ child }) => child.kill("SIGKILL")));
  await expect.poll(async () => (await cluster.client.leases()).leases).toHaveLength(3);

  const invoices: number[] = [];
  while (replicas.size > 0) {
    const leader = await Promise.any([...replicas].map((one) => one.says(/(sends invoice.*\n){3}/).then(() => one)));
    expect([...replicas].filter(({ output }) => output !== "")).toEqual([leader]);
    leader.child.kill("SIGTERM");
    expect(await leader.ended, leader.output).toBe(0);
    replicas.delete(leader);
    invoices.push(...invoicesOf(leader));
  }
  expect(invoices).toEqual(invoices.map((_, index) => index + 1));
});
