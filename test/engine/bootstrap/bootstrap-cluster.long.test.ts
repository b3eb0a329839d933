import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { fetchStatus } from "../../../src/engine/calls/member-client.ts";
import { BOOTSTRAP_FILE } from "../../../src/engine/storage/directory/directory-layout.ts";
import { SeparateMembers } from "../../harness/process/separate-members.ts";
import { PATIENCE } from "./listed-members.ts";

it("the second attempt to bootstrap a local cluster completes the first", () =>
  SeparateMembers.use(async (members) => {
    const [a = "", b = ""] = await members.start(["a", "b"]);
    const obstacle = join(members.directory, "a", BOOTSTRAP_FILE);
    await mkdir(obstacle);
    await expect(members.bootstrap()).rejects.toBeInstanceOf(Error);
    await expect.poll(async () => (await fetchStatus(b, 10_000))?.origin?.how, PATIENCE).toBe("bootstrapped");
    const first = await fetchStatus(b, 10_000);
    await rm(obstacle, { recursive: true });
    await members.bootstrap();
    expect(await fetchStatus(a, 10_000)).toMatchObject({ cluster: first?.cluster, origin: first?.origin });
  }));
