import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { revokedSerials } from "../../../src/security/certificates/revocation-list.ts";
import { readTlsFiles } from "../../../src/security/certificates/tls-settings.ts";
import { temporaryDirectory } from "../../etcd/command/machine.ts";
import { cousin, intermediate, revoke, server } from "../../support/chain.ts";

function directoryWith(files: Record<string, string>): string {
  const directory = temporaryDirectory();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return directory;
}

test.for([0, 6_000])("reads OpenSSL's revocation list with %i entries", (length) => {
  const serials = Array.from({ length }, (_, index) => 2n ** 127n - 100n + BigInt(index));
  const index = serials.map((each) => `R\t400101000000Z\t260101000000Z,superseded\t${each.toString(16)}\t-\t/CN=a\n`);
  const config = "[a]\ndatabase=index\ndefault_md=sha256\n";
  const cwd = directoryWith({ config, index: index.join(""), ca: intermediate.cert, key: intermediate.key });
  const args = "ca -config config -name a -gencrl -crldays 1 -cert ca -keyfile key".split(" ");
  expect([...revokedSerials(execFileSync("openssl", args, { cwd, stdio: "pipe" }))]).toEqual(serials);
});

test("reads all lists of a file, and refuses a list that is cut anywhere", async () => {
  const lists = [await revoke(intermediate, server), await revoke(intermediate, cousin)];
  const serials = [server, cousin].map(({ own }) => BigInt(`0x${own.serialNumber}`));
  for (const parts of [
    lists.map((list) => Buffer.from(list.rawData)),
    lists.map((list) => Buffer.from(list.toString("pem"))),
  ]) {
    expect([...revokedSerials(Buffer.concat(parts))]).toEqual(serials);
    for (const part of parts)
      for (const end of part.keys()) expect(() => revokedSerials(part.subarray(0, end))).toThrow(Error);
  }
  expect(() => revokedSerials(Buffer.from(server.own.rawData))).toThrow("CRL");
});

test.for(["cert", "key", "ca", "crl"])("the error names the wrong file for %s", async (option) => {
  const directory = directoryWith({
    cert: server.cert,
    key: server.key,
    wrong: option === "key" ? server.cert : server.key,
  });
  const paths = { cert: join(directory, "cert"), key: join(directory, "key"), [option]: join(directory, "wrong") };
  await expect(readTlsFiles(paths, null)).rejects.toThrow("wrong has no ");
});
