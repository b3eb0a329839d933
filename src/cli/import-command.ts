import { Command, Option } from "commander";
import { withUnfinishedNote } from "../backup/restore/empty-directory.ts";
import { badRequest } from "../base/input/checks.ts";
import type { ImportFlags } from "../etcd/snapshot/import-snapshot.ts";
import { nextSteps, withNewMember } from "./new-member.ts";
import { narrator } from "./progress.ts";

const HELP = `
Stop etcd's clients before you save the snapshot, or their last writes are lost.
Users, roles and passwords come from the snapshot.

Example:
  etcdctl snapshot save etcd.db
  synod import --from-etcd etcd.db --data data --name a --address 10.0.1.1:7400
`;

/** Options that are refused with an explanation, because they suggest that the import connects to a running etcd. */
const REFUSED = ["follow", "cacert", "cert", "key", "user", "password"];

export function importCommand(): Command {
  const command = withNewMember(new Command("import"))
    .description("create a new cluster from an etcd snapshot, with the same revisions")
    .requiredOption("--from-etcd <file>", "file that `etcdctl snapshot save` wrote")
    .addHelpText("after", HELP)
    .action(importEtcd);
  for (const flag of REFUSED)
    command.addOption(new Option(`--${flag} [value]`).hideHelp()).on(`option:${flag}`, () => {
      throw badRequest(
        `--${flag} is refused. The import does not connect to etcd. ` +
          "Stop etcd's clients, run `etcdctl snapshot save`, and import that file.",
      );
    });
  return command;
}

async function importEtcd(flags: ImportFlags): Promise<void> {
  const { importSnapshot } = await import("../etcd/snapshot/import-snapshot.ts");
  await withUnfinishedNote(flags.data, () => importSnapshot(flags, narrator));
  process.stdout.write(nextSteps(flags, " --etcd-listen HOST:PORT"));
}
