import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ownEntry, parsePeers } from "../../../src/engine/bootstrap/peer-list.ts";
import { importSnapshot } from "../../../src/etcd/snapshot/import-snapshot.ts";
import { writeSnapshot } from "../../../src/etcd/snapshot/write-snapshot.ts";
import { finish } from "../../../src/store/steps.ts";
import { STORE } from "../../../src/store/store-state.ts";
import { temporaryDirectory } from "../command/machine.ts";

/** Runs `synod import --peers` for one member, with a snapshot that has no keys. */
export async function importEmptySnapshot(data: string, name: string, list: string): Promise<void> {
  const fromEtcd = join(temporaryDirectory(), "etcd.db");
  writeFileSync(fromEtcd, Buffer.concat([...finish(writeSnapshot(STORE.create().freezeKeyspace())).chunks]));
  const peers = parsePeers(list);
  await importSnapshot(
    { fromEtcd, data, peers, ...ownEntry(peers, name) },
    { say() {}, warn() {}, progress: async (_what, work) => work(() => {}) },
  );
}
