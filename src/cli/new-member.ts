import { type Command, InvalidArgumentError, Option } from "commander";
import { formatPeers, parsePeers } from "../engine/bootstrap/peer-list.ts";
import type { NewMember } from "../backup/restore/restore-member.ts";
import { parseMemberAddress, parseMemberName } from "./value-parsers.ts";
import { shellWord } from "../base/text/printable.ts";

export function peersOption(): Option {
  return new Option(
    "--peers <name=host:port,…>",
    "all members of the new cluster, including this one; they join by themselves",
  )
    .conflicts("address")
    .argParser((text) => {
      try {
        // Strip URL schemes, so that --peers also accepts the value of etcd's --initial-cluster.
        return parsePeers(text.replaceAll(/=(http|unix)s?:\/\//g, "="));
      } catch (error) {
        throw new InvalidArgumentError((error as Error).message);
      }
    });
}

/** Adds the options that give the command's action a `NewMember`. */
export function withNewMember(command: Command): Command {
  return command
    .requiredOption("--data <dir>", "data directory for the member; it must be empty")
    .requiredOption("--name <name>", "name of the member", parseMemberName)
    .addOption(peersOption())
    .option(
      "--address <host:port>",
      "in place of --peers: the member's address in a cluster of one",
      parseMemberAddress,
    )
    .hook("preAction", () => {
      const { name, address, peers } = command.opts<Partial<NewMember>>();
      // --name can be missing only in commands that also take --kubernetes. `orOnKubernetes` validates their options.
      if (name === undefined) return;
      const own = address ?? peers?.find((peer) => peer.name === name)?.address;
      if (own === undefined) command.error(`error: give --peers with an entry for ${name}, or --address`);
      command.setOptionValue("address", own);
    });
}

/** What to do once the directory is written. `flags` are more options for `synod node`. */
export function nextSteps({ data, name, address, peers }: NewMember, flags = ""): string {
  const place = peers === undefined ? `--listen ${shellWord(address)}` : `--peers ${shellWord(formatPeers(peers))}`;
  const start =
    `Start the member with \`synod node --name ${name} --data ${shellWord(data)} ${place}${flags}\` and the cluster's --key-dir.\n` +
    "Or start `synod etcd` with this name and with this directory as its --data-dir.\n";
  const first = peers?.[0]?.name ?? name;
  if (first === name) return start + growth(peers);
  return `Prepared ${data}. This member will copy the state from ${first}, so run this command there too.\n${start}`;
}

export function growth(peers: NewMember["peers"]): string {
  return peers !== undefined && peers.length > 1
    ? "Start the other listed members too, without their old data. The cluster serves once all of them have answered.\n"
    : "It is a cluster of one. Add others with `synod member add`, or `etcdctl member add` under `synod etcd`.\n";
}
