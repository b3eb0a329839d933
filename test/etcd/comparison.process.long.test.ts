import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CASES } from "./cases.ts";
import { comparable, DIFFERENCES, forEtcd, isRefusedOnlyHere } from "./differences.ts";
import { EtcdProcess, findEtcd } from "./etcd-process.ts";
import { EtcdStore } from "./etcd-store.ts";
import { Gateway } from "../harness/etcd/gateway.ts";
import { requests } from "./random-requests.ts";
import { type Answer, type Request, textOf } from "./requests.ts";
import { SynodStore } from "./synod-store.ts";

/** Lists of random requests, 30 on average. */
const RANDOM_LISTS = 150;

describe.skipIf(findEtcd() === null)("synod answers like etcd (needs `etcd` on PATH)", () => {
  let etcd: EtcdProcess;

  beforeAll(async () => {
    etcd = await EtcdProcess.start();
  });

  afterAll(() => etcd.stop());

  /** Sends the same requests to both, each to an empty store. Throws at the first answer that differs. */
  async function compare(list: readonly Request[]): Promise<void> {
    const [theirs, ours] = [await EtcdStore.empty(new Gateway(etcd.url)), new SynodStore()];
    for (const [at, request] of list.entries()) {
      const answer = ours.answer(request);
      if (isRefusedOnlyHere(request, answer)) continue;
      const answers = [await theirs.answer(forEtcd(request)), answer];
      const [expected, actual] = answers.map((answer) => textOf(comparable(answer, ours.compactRevision)));
      if (actual !== expected)
        throw new Error(
          `After\n${textOfList(list.slice(0, at + 1))}\netcd answers\n  ${expected}\nand synod\n  ${actual}`,
        );
    }
  }

  test.each(Object.entries(CASES))("%s", (_, list) => compare([...list, { type: "watch", from: 2 }]));

  test("random requests", async () => {
    await fc.assert(fc.property(requests, compare), { numRuns: RANDOM_LISTS });
  });

  test.each(Object.entries(DIFFERENCES))("except for %s", async (_, { requests: list, ...expected }) => {
    const [theirs, ours] = [await EtcdStore.empty(new Gateway(etcd.url)), new SynodStore()];
    const answers: { etcd: Answer; synod: Answer }[] = [];
    for (const request of list) answers.push({ etcd: await theirs.answer(request), synod: ours.answer(request) });
    expect(textOf(answers.at(-1))).toBe(textOf({ etcd: expected.etcd, synod: expected.synod }));
  });
});

function textOfList(list: readonly Request[]): string {
  return list.map((request) => `  ${textOf(request)}`).join("\n");
}
