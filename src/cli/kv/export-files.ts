import { rangeOf } from "../../api/bytes.ts";
import { HIDDEN, KeyDirectory, parentsOf } from "../../kv/apply/key-directory.ts";
import { LEASED, Skipped } from "../../kv/apply/skipped.ts";
import { writing } from "../../backup/files/local-files.ts";
import { badRequest } from "../../base/input/checks.ts";
import { count, printableJson, quoteBytes } from "../../base/text/printable.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { pagesOf } from "../../client/values/pages.ts";
import { isOwnKey } from "../../store/own-keys.ts";
import { NO_LEASE, type RangeItem } from "../../store/records.ts";
import { withProgress } from "../progress.ts";

/** `synod kv export --dir`. It checks all names before it writes a file, and deletes none. */
export async function exportFiles(client: RawClient, prefix: string, path: string, revision: number): Promise<void> {
  async function* items(only?: { readonly only: "keys" }): AsyncGenerator<RangeItem, void> {
    for await (const page of pagesOf(client, { ...rangeOf(prefix), revision, ...only }, (query) =>
      client.read(query, {}),
    )) {
      ({ revision } = page);
      yield* page.items;
    }
  }
  const [names, skipped, { clusterLeft }] = [new Set<string>(), new Skipped(), client];
  let replaced = 0;
  const others = await writing(`to ${path}`, async () => {
    const directory = KeyDirectory.forWriting(path, prefix);
    const reasonToSkip = ({ key, lease }: RangeItem): string | null =>
      directory.isHidden(key) ? HIDDEN : lease !== NO_LEASE || isOwnKey(key) ? LEASED : null;
    for await (const item of items({ only: "keys" })) {
      const reason = reasonToSkip(item);
      if (reason === null) names.add(freeName(directory, item.key, names));
      else skipped.add(reason, item.key);
    }
    await withProgress("exporting", async (report) => {
      let done = 0;
      for await (const item of items()) {
        clusterLeft.throwIfAborted();
        if (reasonToSkip(item) !== null) continue;
        if (directory.write(directory.nameOf(item.key), item.value)) replaced += 1;
        report(`${(done += 1)} of ${names.size} keys`);
      }
    });
    return directory.others(names);
  });
  const changes = replaced === 0 ? "" : `, and replaced the content of ${count(replaced, "file")}`;
  const summary = `Exported ${count(names.size, "key")} at revision ${revision}${changes}.\n`;
  process.stderr.write(skipped + [...others, summary].join("\n"));
}

/** The name of a key's file. Throws unless it can exist beside the files of earlier keys, which have these `names`. */
function freeName(directory: KeyDirectory, key: Uint8Array, names: ReadonlySet<string>): string {
  const name = directory.nameOf(key);
  for (const parent of parentsOf(name))
    if (names.has(parent))
      throw badRequest(`${printableJson(parent)} cannot be both a file and the directory of ${quoteBytes(key)}.`);
  directory.check(name);
  return name;
}
