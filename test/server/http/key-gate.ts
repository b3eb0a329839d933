import { Gate } from "../../../src/server/gate/gate.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import type { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { FakeService } from "./fake-service.ts";
import { type Running, startApi } from "./fixture.ts";

const ignore = (): void => {};

/** The API of a member that has a cluster key and no `access.json`. */
export async function startKeyedApi(keys: KeyRing): Promise<Running> {
  const service = new FakeService();
  const files = await SecurityFiles.read(undefined);
  const output = { log: { info: ignore, warn: ignore }, metrics: { refused: ignore, servedPlain: ignore } };
  const gate = new Gate({ service, keys, files, nowMs: Date.now, ...output });
  return startApi({ gate, credentials: selfSigned() }, service);
}
