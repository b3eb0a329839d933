import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Gate } from "../../../src/server/gate/gate.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { ANONYMOUS, withEtcdPrincipal } from "../../../src/store/etcd-users/etcd-principal.ts";
import { FakeService } from "../http/fake-service.ts";

const ignore = (): void => {};

it.each(["read", "backup"])(
  "an export with the permission %s is logged, and ends with that permission",
  async (may) => {
    const directory = await mkdtemp(join(tmpdir(), "synod-access-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    const setRules = (rules: object[]): Promise<void> =>
      writeFile(join(directory, "access.json"), JSON.stringify({ clients: "Require", rules }));
    await setRules([{ commonName: "archiver", may }]);
    const files = await SecurityFiles.read(directory);
    const logged: object[] = [];
    const log = { info: (fields: object) => void logged.push(fields), warn: ignore };
    const metrics = { refused: ignore, servedPlain: ignore };
    const service = new FakeService();
    const change = { kind: "addUser", user: "alice", passwordHash: "hash" } as const;
    service.state.apply(
      service.state.slot + 1,
      withEtcdPrincipal(ANONYMOUS, encodeCommand({ type: "changeUsers", change })),
    );
    const gate = new Gate({ service, keys: null, files, nowMs: Date.now, log, metrics });

    const { checkMemory, keyspace } = await gate.forCommonName("archiver").service.backup("keyspace");
    expect(logged).toMatchObject([{ audit: "allowed", who: "commonName:archiver" }]);
    expect(keyspace.auth.users, "password hashes").toHaveLength(may === "backup" ? 1 : 0);
    checkMemory();
    await setRules([{ commonName: "archiver", prefix: "own/", may: "read" }]);
    await files.refresh();
    expect(checkMemory).toThrow("may not export all keys");
  },
);
