import { expect, test } from "vitest";
import type { LIMITS } from "../../src/base/limits.ts";
import { freeAddresses, grpcAt, HttpClient, PortMember } from "./port/port-member.ts";

const key = Buffer.from("a");
const put = (index: number): object => ({ request_put: { key: Buffer.from(`k${index}`) } });

/** A limit, a method, how many calls fit, the request, and the answer to one more. */
const CASES: readonly [keyof typeof LIMITS, string, number, (index: number) => object, RegExp][] = [
  ["keyBytes", "KV/Put", 0, () => ({ key: Buffer.alloc(9_000, 1) }), /A key must be/],
  ["etcdRequestBytes", "KV/Put", 0, () => ({ key, value: Buffer.alloc(1_600_000) }), /request is too large/],
  ["branchSteps", "KV/Txn", 0, () => ({ success: [...Array(129).keys()].map(put) }), /too many operations/],
  ["newPasswordBytes", "Auth/UserAdd", 0, () => ({ name: "a", password: "p".repeat(73) }), /at most 72 bytes/],
  ["alarms", "Maintenance/Alarm", 64, (index) => ({ action: 1, alarm: 1, memberID: index }), /Too many alarms/],
];

test.each(CASES)(
  "the limit %s has a true answer, a metric and a log line on the etcd port",
  { timeout: 300_000 },
  async (limit, method, allowed, request, answer) => {
    const [member, url] = [new PortMember(), `http://${(await freeAddresses(1)).join()}`];
    await member.start({ "listen-client-urls": url, "advertise-client-urls": url });
    const client = grpcAt(url);
    let sent = 0;
    const fill = async (): Promise<void> => {
      while (sent < allowed) await client.call(method, request(sent++));
    };
    await Promise.all(Array.from({ length: 200 }, fill));
    await expect(client.call(method, request(sent))).rejects.toThrow(answer);
    const { body } = await new HttpClient(url, "http/1.1").ask("GET /metrics");
    expect(body.match(/^synod_limits_reached_total.* [1-9].*/gm)).toEqual([
      `synod_limits_reached_total{limit="${limit}"} 1`,
    ]);
    await member.logged(`"limit":"${limit}"`);
  },
);
