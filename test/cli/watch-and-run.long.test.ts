import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { end } from "../backup/archiver/archiving.ts";
import { Person } from "../kv/revert/person.ts";
import { freePorts } from "../harness/free-ports.ts";

it("follows a cluster that starts late, compacts during an outage, and is restored after an empty one", async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const person = new Person({ SYNOD_ENDPOINT: address });
  const serve = (data: string) => person.start(`synod node --name a --data ${data} --without-key --peers a=${address}`);
  const path = (name: string) => join(person.directory, name);
  const seen = () => [
    existsSync(path("seen")) && readFileSync(path("seen"), "utf8"),
    readdirSync(path("d")).filter((name) => !name.startsWith(".")),
  ];
  const watch = person.start("synod watch p/ --dir d -- sh -c 'cat d/a > seen'");
  await watch.says(/still trying/);
  const first = serve("first");
  for (const words of ["kv put p/a 1", "kv put p/b 1", "backup save saved"]) await person.run(`synod ${words}`);
  await expect.poll(seen).toEqual(["1", ["a", "b"]]);

  watch.child.kill("SIGSTOP");
  await end(first, "SIGKILL");
  const second = serve("first");
  for (const words of ["kv put p/a 2", "kv del p/b", "kv put p/c 2", "compact"]) await person.run(`synod ${words}`);
  watch.child.kill("SIGCONT");
  await expect.poll(seen).toEqual(["2", ["a", "c"]]);

  await end(second, "SIGKILL");
  const empty = serve("empty");
  await watch.says(/may be the wrong one/);
  expect(seen()).toEqual(["2", ["a", "c"]]);

  await end(empty, "SIGKILL");
  await person.run(`synod backup restore saved --name a --data restored --address ${address}`);
  serve("restored");
  await expect.poll(seen).toEqual(["1", ["a", "b"]]);
});
