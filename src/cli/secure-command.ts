import { isIP } from "node:net";
import { Command, InvalidArgumentError, Option } from "commander";
import { writing } from "../backup/files/local-files.ts";
import { shellWord } from "../base/text/printable.ts";
import { ACCESS_FILE, type AccessRule, type Permission, TLS_FILE } from "../security/access/access-file.ts";
import { type Added, addToken, namesIn, renewCertificate, secureKeyDir } from "../security/key-setup.ts";
import { parseHostNames, parseMemberName } from "./value-parsers.ts";

const ADMIN = "admin";

interface Flags {
  readonly keyDir: string;
  readonly credentials?: string;
  readonly hosts?: readonly string[];
  readonly may?: Permission;
}

export function secureCommand(): Command {
  const secure = new Command("secure").description("make the keys, certificates and tokens of a secured cluster");
  const subcommand = (name: string, description: string): Command =>
    secure
      .command(name)
      .description(description)
      .addOption(new Option("--key-dir <dir>", "the key directory").env("SYNOD_KEY_DIR").default("key"));
  const hosts = (description: string): Option => new Option("--hosts <names>", description).argParser(parseHosts);
  subcommand("init", "make a key directory, and credentials that may read, write and back up all keys")
    .addOption(hosts("host names and IP addresses that clients dial, separated by commas").makeOptionMandatory())
    .option("--credentials <dir>", "new directory for the credentials", "credentials")
    .action(init);
  subcommand("add-token", "make credentials for one more client, and add them to access.json")
    .argument("<name>", "name of the token", parseMemberName)
    .argument("[prefix...]", "the keys that it may use (default: those of the rules that already name it)")
    .addOption(
      new Option("--may <permission>", "what it may do with the prefixes; backup takes none (default: write)").choices([
        "read",
        "write",
        "backup",
      ]),
    )
    .option("--credentials <dir>", "new directory for the credentials (default: the name)")
    .action(add);
  subcommand("renew", "replace the members' certificate with one that lasts two years from now")
    .addOption(hosts("host names and IP addresses to add to those of the old certificate, separated by commas"))
    .action(renew);
  return secure;
}

function parseHosts(text: string): string[] {
  const hosts = text.split(",").map((host) => host.trim().replace(/^\[(.*)\]$/, "$1"));
  if (hosts.some((host) => ["*", "0.0.0.0", "::"].includes(host) || host.includes("%")))
    throw new InvalidArgumentError("A certificate must name each host or address, without a wildcard or a zone.");
  return hosts.flatMap((host) => (isIP(host) === 0 ? parseHostNames(host) : host));
}

async function init({ keyDir, hosts, credentials }: Required<Flags>): Promise<void> {
  const rules = (["write", "backup"] as const).map((may) => ({ token: ADMIN, may }));
  const added = await writing("the files", () => secureKeyDir(keyDir, hosts, { name: ADMIN, credentials, rules }));
  process.stdout.write(`Give every member a copy of ${keyDir} as its --key-dir.\n${usage(credentials, added)}`);
}

async function add(name: string, prefixes: string[], { keyDir, credentials = name, may }: Flags): Promise<void> {
  // A missing prefix never means all keys, because it can come from an unset shell variable.
  const rules: AccessRule[] = prefixes.map((prefix) => ({ token: name, prefix, may: may ?? "write" }));
  if (may === "backup") rules.push({ token: name, may });
  const added = await writing("the files", () => addToken(keyDir, { name, credentials, rules }));
  process.stdout.write(`Added the token ${name}. Copy ${ACCESS_FILE} to every member.\n${usage(credentials, added)}`);
}

async function renew({ keyDir, hosts = [] }: Flags): Promise<void> {
  const certificate = await writing(keyDir, () => renewCertificate(keyDir, hosts));
  const names = [...namesIn(certificate), "localhost"].join(", ");
  const until = certificate.validToDate.toJSON();
  process.stdout.write(`The certificate for ${names} lasts until ${until}. Copy ${TLS_FILE} to every member.\n`);
}

function usage(credentials: string, { ca, clients }: Added): string {
  return [
    `Clients connect with SYNOD_CREDENTIALS=${shellWord(credentials)}, which holds their secret.\n`,
    ca === null ? `Put the CA of your ${TLS_FILE} there too, as ca.crt.\n` : "",
    clients === "Accept"
      ? `WARNING: this ${ACCESS_FILE} says Accept, so anybody may read and write without a token.\n`
      : "",
  ].join("");
}
