import { appendFileSync, cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { buildSmallImage, PREFIX, SECOND_IMAGE } from "../harness/kubernetes/images.ts";
import { ROOT } from "../harness/paths.ts";
import { buildDemoImages, PROMETHEUS } from "./support/demo-images.ts";
import { firstNode, openLaptop } from "./support/laptop.ts";
import { needs, useNamespace } from "./support/use-namespace.ts";
import { blocksIn, type Terminal } from "./support/terminal.ts";

const PAGE = "docs/tutorials/kubernetes.md";
const TEXT = readFileSync(join(ROOT, PAGE), "utf8");
const BLOCKS = TEXT.match(/(?<=^```sh\n).*?(?=^```)/gms) ?? [];
/** The last blocks of the page. They must run in one shell, because they share the variable `tag`. */
const REBUILD = blocksIn(PAGE, "Run a rebuilt image");
const ROUNDS = [1, 2];
/** The commands that run until Ctrl-C, and what the reader waits for. */
const ENDLESS = [
  [/^.*port-forward.*/m, /Forwarding from/],
  [/^.*--follow.*elect-a-leader.*/m, /leads with the token/],
  [/^.*--watch &/m, /synod +\d\/3/],
  [/^.*demo-writer.*--follow.*/m, /nothing lost/],
] as const;

async function typeBlock(terminal: Terminal, block: string): Promise<void> {
  const [command, expected] = ENDLESS.find(([pattern]) => pattern.test(block)) ?? [];
  if (!command || !expected) return void (await terminal.type(block));
  const [before = "", after = ""] = block.split(command);
  await terminal.type(before);
  const program = terminal.start(`exec ${command.exec(block)?.[0].replace(/&$/, "")}`);
  await program.says(expected);
  await terminal.type(after);
  program.child.kill();
}

/** The example runs the image under test, on the laptop's node. */
async function copyExample({ directory }: Terminal): Promise<void> {
  const example = "examples/elect-a-leader";
  cpSync(join(ROOT, example), join(directory, example), { recursive: true });
  const patch = `[{"op": "add", "path": "/spec/template/spec/nodeName", "value": "${await firstNode()}"}]`;
  appendFileSync(
    join(directory, example, "kustomization.yaml"),
    `images: [{name: synod, newTag: ${PREFIX}}]\npatches: [{target: {kind: Deployment}, patch: '${patch}'}]\n`,
  );
}

describe.skipIf(PROMETHEUS === null)("the tutorial (needs prometheus)", () => {
  beforeAll(async () => {
    await buildDemoImages();
    for (const round of ROUNDS)
      await buildSmallImage(`docker.io/library/synod:dev-${PREFIX}${round}`, import.meta.filename, [
        `FROM ${SECOND_IMAGE}`,
      ]);
  });

  describe.each([
    ["by-name", "helm"],
    ["standard", "helm4"],
  ])("on the storage class %s, with %s", (storageClass, helm) => {
    const here = useNamespace("tutorial");
    let terminal: Terminal;
    const ids = async (): Promise<string[]> =>
      (
        await terminal.type("for i in 0 1 2; do kubectl exec synod-$i -- cat /var/lib/synod/data/identity.json; done")
      ).match(/\b[\da-f]{32}\b/g) ?? [];

    beforeAll(async () => {
      terminal = await openLaptop(here().place.namespace, storageClass, helm);
      // The cluster runs already, and has the images.
      for (const program of ["docker", "kind", "minikube", "npm"]) terminal.standIn(program);
      // The chaos test asks before it starts, and this shell has no terminal to answer in.
      terminal.standIn("npx", 'shift; exec "$@" --yes');
      await copyExample(terminal);
    });
    beforeEach(({ skip }) => void (storageClass === "by-name" && needs("minikube's volumes", skip)));
    afterAll(() => terminal.close());

    test.for(ROUNDS)("works as printed, in round %i", async (round) => {
      terminal.standIn("date", `echo ${PREFIX}${round}`);
      for (const block of BLOCKS.slice(0, -REBUILD.length)) await typeBlock(terminal, block);
      await terminal.type(REBUILD.join(""));
      const events = await terminal.type("kubectl events --for synod/synod");
      const [, ...quoted] = /Events\s+say\s+"(.*?)".*?"(.*?)"/s.exec(TEXT) ?? expect.fail("The page quotes no Events.");
      for (const words of quoted) expect(events).toContain(words.replaceAll("\n", " "));
      expect(await terminal.type("kubectl get pod synod-0 -ojsonpath={..image}")).toContain(`dev-${PREFIX}${round}`);
    });

    test("loses all disks in a loop, with forced deletions, and keeps the data", async () => {
      await terminal.type("kubectl exec synod-0 -- synod kv put greeting hello");
      const before = await ids();
      const [block = ""] = blocksIn(PAGE, "Lose a disk");
      await terminal.type(
        `for i in 0 1 2; do\n${block.replaceAll("synod-1", "synod-$i").replace("delete pod", "$& --force")}done`,
      );
      expect(new Set([...before, ...(await ids())]).size).toBe(6);
      expect(await terminal.type("kubectl exec synod-0 -- synod kv get greeting")).toBe("hello");
    });
  });
});
