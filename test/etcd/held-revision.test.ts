import Long from "long";
import { expect, it } from "vitest";
import { EtcdWatch } from "../../src/etcd/watch/etcd-watch.ts";

it("sends a held revision alone if its rest has no event for the watch", () => {
  const headers: number[] = [];
  const context = {
    member: {
      host: { compactRevision: () => 0 },
      header: (revision: number) => (headers.push(revision), { revision }),
    },
    call: { send() {}, account: { hasRoom: () => true, hold() {}, release() {} } },
    watch: () => ({}),
  };
  const key = Buffer.from("a");
  const request = { key, range_end: Buffer.alloc(0), start_revision: Long.ONE, filters: [] };
  const watch = new EtcdWatch(context as never, { isClosed: false } as never, Long.ONE, request as never);
  const changes = (revision: number) => [{ key, revision, record: null, previous: null }];
  watch.take({ next: { revision: 5, skip: 1 }, changes: changes(5) });
  watch.take({ next: { revision: 8, skip: 0 }, changes: changes(7) });
  expect(headers).toEqual([5, 7]);
});
