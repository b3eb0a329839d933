import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { findTool } from "../../../tools/install/path.ts";
import { Scratch } from "../../harness/program.ts";
import { hasNetworks } from "../../support/own-network.ts";
import { findSnippets, type Snippet } from "./find-snippets.ts";
import { Reader, stop } from "./reader.ts";

/** Commands that keep running. The output shows that one works: its own, or that of a `probe` in another terminal. */
const LASTING = [
  { command: /elect .*--listen/, shows: /shows the leader/ },
  { command: /elect .*worker\.sh/, shows: /sends the invoices/ },
  { command: /elect .*I lead/, shows: /I lead/ },
  { command: /whileLeading.*sends invoice/s, shows: /sends invoice 1/ },
  { command: /watch.*config/, shows: /config\/new/, probe: "synod kv put config/new 1" },
  { command: /watch.*echo reload/, shows: /^reload/m },
  { command: /backup run/, shows: /Saved and checked/ },
  { command: /^synod node .*:7499/, shows: /"ready":true/, probe: "curl -s http://127.0.0.1:7499/readyz" },
];

/** These come last: one locks out anonymous clients of etcd's API, and one may kill the member on port 7400. */
const LAST = ["docs/how-to/etcd.md", "docs/tutorials/first-cluster.md"];
const PAGES = findSnippets().sort((a, b) => LAST.indexOf(a.page) - LAST.indexOf(b.page));

it("finds the pages with snippets", () => {
  const known = ["backups", "command-line", "configuration", "coordination", "etcd"].map(
    (name) => `docs/how-to/${name}.md`,
  );
  expect(PAGES.map(({ page }) => page)).toEqual(
    expect.arrayContaining(["README.md", "docs/tutorials/first-cluster.md", ...known]),
  );
});

it("finds the output that the pages promise", () => {
  expect(PAGES.flatMap(({ commands }) => commands.map(({ prints }) => prints))).toEqual(
    expect.arrayContaining(["anna", "green", "etcdserver: permission denied"]),
  );
});

describe.runIf(hasNetworks() && findTool("etcdctl") !== null)(
  "snippets run as printed (needs root and etcdctl)",
  () => {
    const scratch = new Scratch();
    let reader: Reader;
    beforeAll(() => {
      reader = new Reader(scratch.directory());
      scratch.onClean(() => stop(reader.cluster));
      return reader.cluster.says(/Ctrl-C stops everything/);
    });
    afterAll(() => scratch.clean());

    it.each(PAGES)("$page", async ({ commands }) => {
      for (const snippet of commands) {
        const { command } = snippet;
        const lasting = LASTING.find((each) => each.command.test(command));
        await (lasting === undefined ? runToEnd(reader, snippet) : keepRunning(reader, command, lasting));
      }
    });
  },
);

async function runToEnd(reader: Reader, { command, exitCode, prints }: Snippet): Promise<void> {
  const program = reader.type(command);
  onTestFinished(() => stop(program));
  expect(await program.ended, `${command}\n${program.output}`).toBe(exitCode);
  expect(program.output, command).toContain(prints);
}

async function keepRunning(reader: Reader, command: string, { shows, probe }: (typeof LASTING)[number]): Promise<void> {
  const program = reader.type(command);
  onTestFinished(() => stop(program));
  if (probe === undefined) await program.says(shows);
  else {
    const outputs = async (): Promise<string> => {
      const other = reader.type(probe);
      await other.ended;
      return program.output + other.output;
    };
    await expect.poll(outputs, { message: command }).toMatch(shows);
  }
  // Later commands need a server. Anything else could block them with its lock.
  if (!command.includes("--listen")) await stop(program);
}
