import { Command } from "commander";
import { type EndpointFlags, type KeyFlags, withEndpoint, withKeyDir } from "./shared-options.ts";
import { connectAdmin } from "./whole-clients.ts";

const STEPS = `save the keys of a member whose log differs, and clear the alarm

Such a member stops serving and keeps its directory, which may hold the last copy of acknowledged writes.

1. Save its keys: synod fork export --data DIRECTORY > kept.jsonl
2. Compare them with the output of synod kv export, and write back what is missing.
3. If step 1 exited with 0, delete its data for good: synod member reset ID --discard-fork --endpoint ITS_URL
4. Clear the alarm: synod fork clear

A replica of synod-replica also raises the alarm if only its state differs. It is then not fenced, and needs none of
these steps: restart it with the others' code. If it is fenced, add --machine FILE in step 1, and compare the output
with your queries.`;

export function forkCommand(): Command {
  return new Command("fork")
    .summary("save the keys of a member whose log differs")
    .description(STEPS)
    .addCommand(
      new Command("export")
        .description("print the keys in a data directory, as `synod kv export` does; changes nothing")
        .requiredOption("--data <dir>", "data directory of a member that is fenced or stopped")
        .option("--machine <file>", "for a replica of synod-replica: a module that exports its machine")
        .action(async (flags) => (await import("./kv/export-directory.ts")).exportDirectory(flags)),
    )
    .addCommand(
      withKeyDir(withEndpoint(new Command("clear")))
        .description("clear the cluster's alarms about forks")
        .action(clear),
    );
}

async function clear(flags: KeyFlags & EndpointFlags): Promise<void> {
  const client = await connectAdmin(flags);
  const names = (await client.call((member) => member.clearForks())).map(({ name }) => name).join(", ");
  process.stdout.write(names === "" ? "No alarm about a fork is raised.\n" : `Cleared the alarm about ${names}.\n`);
}
