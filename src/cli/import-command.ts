import { Command, InvalidArgumentError, Option } from "commander";
import type { ImportFlags } from "../etcd/import/import-snapshot.ts";
import { parseUrl } from "./value-parsers.ts";
import { withNewMember } from "./new-member.ts";

const HELP = `
With --follow, the import keeps up with etcd until you press Ctrl-C or send SIGTERM. Stop etcd's clients first.
Users, roles and passwords come from the snapshot. Do not change them during the import.

Example:
  etcdctl snapshot save etcd.db
  synod import --from-etcd etcd.db --follow http://10.0.0.1:2379 --data data --name a --address 10.0.1.1:7400
`;

export function importCommand(): Command {
  return withNewMember(new Command("import"))
    .description("create a new cluster from an etcd snapshot, with the same revisions")
    .requiredOption("--from-etcd <file>", "file that `etcdctl snapshot save` wrote")
    .option("--follow <urls>", "also import later writes from these etcd members, separated by commas", parseEtcdUrls)
    .addOption(new Option("--cacert <file>", "CA of etcd's certificate").env("ETCDCTL_CACERT"))
    .addOption(new Option("--cert <file>", "client certificate for etcd").env("ETCDCTL_CERT"))
    .addOption(new Option("--key <file>", "private key of the client certificate").env("ETCDCTL_KEY"))
    .addOption(new Option("--user <name[:password]>", "etcd user that may read all keys").env("ETCDCTL_USER"))
    .addOption(new Option("--password <password>", "password of that user").env("ETCDCTL_PASSWORD"))
    .addHelpText("after", HELP)
    .action(async (flags: ImportFlags) => {
      const { importEtcd } = await import("./import-etcd.ts");
      await importEtcd(flags);
    });
}

/** The scheme is required. Guessing it could send a password without TLS. */
function parseEtcdUrls(text: string): string[] {
  const urls = text.split(",").map((url) => url.trim());
  if (urls.every((url) => /^https?:\/\//.test(url) && URL.canParse(url))) return urls.map(parseUrl);
  throw new InvalidArgumentError("It must be an http or https URL, such as https://10.0.0.1:2379.");
}
