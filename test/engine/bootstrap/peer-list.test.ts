import { expect, it } from "vitest";
import { listenersOf } from "../../../src/etcd/port/listeners.ts";
import { readSettings } from "../../../src/server/process/settings.ts";

it.each([
  [{ peers: "" }, "needs a name and an address"],
  [{ peers: "one:7400" }, "needs a name and an address"],
  [{ peers: "a=one" }, "needs a name and an address"],
  [{ peers: "a=http://one:7400" }, "as in a=10.0.0.1:7400"],
  [{ peers: "a=0.0.0.0:7400" }, "that others can dial"],
  [{ peers: "a=one:0" }, "that others can dial"],
  [{ peers: "a=one:1,a=two:1" }, "the name a twice"],
  [{ peers: "a=one:1,b=one:1" }, "the address one:1 twice"],
  [{ peers: "b=one:1" }, "must include this member, a"],
  [{ peers: [..."abcdefghij"].map((name) => `${name}=${name}:1`).join() }, "at most 9"],
  [{ listen: "[::]:1", existing: true }, "--existing needs --peers"],
  [{}, "give --listen or --peers"],
])("a member refuses %j", async (options, message) => {
  await expect(readSettings({ name: "a", ...options })).rejects.toThrow(message);
});

it.each([
  ["10.0.0.1", "10.0.0.1"],
  ["[fd00::1]", "fd00::1"],
  ["localhost", "127.0.0.1"],
  ["one.example.com", "::"],
])("a member that is listed at %s listens on %s", async (listed, host) => {
  const { address } = await readSettings({ name: "b", peers: `b=${listed}:7400, a=other:1` });
  expect(address).toEqual({ host, port: 7400 });
});

it("localhost means 127.0.0.1 on every port of a member, even where the name resolves to ::1 first", async () => {
  const { address } = await readSettings({ name: "a", listen: "localhost:1" });
  const etcd = listenersOf({ etcdListen: "localhost:2,http://localhost:3", etcdListenMetrics: "http://localhost:4" });
  expect([address, ...etcd.map((listener) => listener.address)]).toEqual(
    [1, 2, 3, 4].map((port) => ({ host: "127.0.0.1", port })),
  );
});

it("0.0.0.0 includes IPv6 only in a URL, as in etcd", () => {
  const hosts = listenersOf({ etcdListen: "http://0.0.0.0:1,0.0.0.0:2" }).map(({ address }) => address);
  expect(hosts).toMatchObject([{ host: "::" }, { host: "0.0.0.0" }]);
});
