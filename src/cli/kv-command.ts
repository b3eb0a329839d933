import { Command, InvalidArgumentError, Option } from "commander";
import { EXIT_CODES_HELP } from "./exit-codes.ts";
import { get } from "./kv/get.ts";
import { yesOption } from "./question.ts";
import { parseClusterId, parseSince, parseTimelineId, timeOption, withPoint } from "./restore-point.ts";
import { requireDirectoryPrefix, withEndpoint } from "./shared-options.ts";
import { parseCount, parseIdempotencyKey, parseLease, parsePeriod, parsePositive } from "./value-parsers.ts";

const TRANSACTION_HELP = `
Example: take a seat if it is free, or else see who has it
  echo '{
    "if":   [{ "key": "seats/12", "exists": false }],
    "then": [{ "put": "seats/12", "value": "anna" }, { "delete": "waiting/anna" }],
    "else": [{ "get": "seats/12" }]
  }' | synod kv txn`;

const SUBCOMMANDS: Readonly<Record<string, () => Command>> = {
  get: () => readCommand("get").description("print the value of a key").argument("<key>").action(get),
  put: () =>
    keyCommand("put")
      .description("write a key; without a value, read it from standard input")
      .argument("[value]", "the value; - stands for standard input, except after --")
      .option("--lease <id>", "delete the key when this lease ends", parseLease)
      .addOption(
        new Option("--ttl <duration>", "delete the key after this time").argParser(parsePeriod).conflicts("lease"),
      )
      .action(async (key, value, flags, command) => (await import("./kv/write.ts")).put(key, value, flags, command)),
  del: () =>
    keyCommand("del")
      .description("delete a key, or all keys with a prefix")
      .addOption(
        new Option(
          "--prefix",
          "delete all keys that begin with <key>, at once; locks and scheduled jobs stay",
        ).conflicts("prevRevision"),
      )
      .action(async (key, flags, command) => (await import("./kv/write.ts")).del(key, flags, command)),
  list: () =>
    readCommand("list")
      .description("list keys with their sizes, times and authors, or with their values")
      .argument("[prefix]", "list only keys with this prefix", "")
      .option("--values", "print each key, a tab and its value")
      .option("--limit <count>", "list at most this many keys", parsePositive)
      .action(async (text, flags) => (await import("./kv/read.ts")).list(text, flags)),
  txn: () =>
    writeCommand("txn")
      .description("run a transaction: check, change and read several keys at once")
      .argument("[file]", "the transaction as JSON; - stands for standard input", "-")
      .addHelpText("after", TRANSACTION_HELP)
      .action(async (file, flags) => (await import("./kv/transaction.ts")).txn(file, flags)),
  export: () =>
    revisionCommand("export")
      .description("print keys and values as of one moment, with the remaining time of each TTL")
      .argument("[prefix]", "export only keys with this prefix", "")
      .option("--dir <dir>", "write one file for each key into this directory")
      .action(async (text, flags, command) => (await import("./kv/export.ts")).exportKeys(text, flags, command)),
  import: () =>
    withLimit(planCommand("import"))
      .description("write the keys of an export, except those on a granted lease; it asks before it overwrites a value")
      .argument(
        "[file]",
        "from `synod kv export`, `consul kv export` or `etcdctl get -w json`; - stands for standard input",
        "-",
      )
      .action(async (text, flags) => (await import("./kv/import.ts")).importKeys(text, flags)),
  diff: () =>
    withDirectory(withEndpoint(new Command("diff")))
      .description("show how the files of a directory differ from the keys of a prefix")
      .action(async (text, path, flags) => (await import("./kv/apply.ts")).diff(text, path, flags)),
  apply: () =>
    withDirectory(planCommand("apply"))
      .description("write the files of a directory to the keys of a prefix; it shows the diff and asks first")
      .option("--prune", "also delete the keys that have no file")
      .option(
        "--if-digest <digest>",
        "fail unless the diff is the one for which `synod kv diff` printed this",
        parseDigest,
      )
      .action(async (text, path, flags, command) => (await import("./kv/apply.ts")).apply(text, path, flags, command)),
  history: () =>
    withEndpoint(new Command("history"))
      .description("show who changed the keys of a prefix, when and how: the latest and the largest writes")
      .argument("[prefix]", "list only writes to keys with this prefix", "")
      .option("--limit <count>", "list this many of each", parsePositive, 10)
      .option("--since <time>", "list only writes from this time on, such as 2026-01-31T12:00:00Z, or 2h", parseSince)
      .option("--archive <archive>", "read older writes from this directory or s3:// URL")
      .option(
        "--cluster <id>",
        "use this timeline of the archive (default: the cluster at the endpoint)",
        parseTimelineId,
      )
      .action(async (text, flags, command) => (await import("./kv/history.ts")).history(text, flags, command)),
  revert: () => revertCommand(),
};

/** Builds only the subcommand `wanted`. Without such a subcommand it builds all, for the help and for suggestions. */
export function kvCommand(wanted = ""): Command {
  const kv = new Command("kv")
    .description("read, write, list, export, import, apply and revert keys")
    .addHelpText("afterAll", EXIT_CODES_HELP);
  const buildsAll = !Object.hasOwn(SUBCOMMANDS, wanted);
  for (const [name, build] of Object.entries(SUBCOMMANDS)) if (buildsAll || name === wanted) kv.addCommand(build());
  return kv;
}

function revertCommand(): Command {
  return withPoint(
    withLimit(planCommand("revert")),
    "see `synod kv history`",
    "the cluster that the old keys come from (default: the one at the endpoint)",
  )
    .summary("put the keys of a prefix back as they were")
    .description(
      "put the keys of a prefix back as they were\n\n" +
        "It shows the difference and asks first. It leaves locks and keys with a lease alone, and stops at a key that changed after that. You can interrupt and repeat it.",
    )
    .argument("<prefix>", 'revert the keys with this prefix; "" needs --all-keys')
    .option("--archive <archive>", "read the old keys from this directory, backup or s3:// URL")
    .addOption(
      new Option("--undo <file>", "put back what an earlier revert has replaced").conflicts([
        "revision",
        "time",
        "archive",
      ]),
    )
    .option(
      "--if-cluster <id>",
      "fail unless the endpoint leads to this cluster; printed commands have this option",
      parseClusterId,
    )
    .option("--only-deleted", "only bring back keys that are missing now")
    .option("--all-keys", "allow the empty prefix")
    .addOption(
      new Option("--directory <dir>", "where to keep the replaced values")
        .default(".synod/reverts")
        .env("SYNOD_REVERT_DIR"),
    )
    .action(async (text, flags, command) => (await import("./kv/revert.ts")).revert(text, flags, command));
}

function revisionCommand(name: string): Command {
  return withEndpoint(new Command(name))
    .option("--revision <revision>", "read as of this revision", parsePositive)
    .addOption(timeOption());
}

function readCommand(name: string): Command {
  return revisionCommand(name)
    .option("--local", "read the member's own state, which can be stale")
    .option("--json", "print one JSON document for each key, with its value as base64");
}

function guardedCommand(name: string): Command {
  return withEndpoint(new Command(name))
    .addOption(
      new Option("--lock-key <key>", "write only while this lock is held; needs its --fencing-token").env(
        "SYNOD_LOCK_KEY",
      ),
    )
    .addOption(
      new Option("--fencing-token <token>", "the token of the lock").env("SYNOD_FENCING_TOKEN").argParser(parseCount),
    );
}

/** A command that compares, shows and writes. */
function planCommand(name: string): Command {
  return guardedCommand(name).option("--dry-run", "show the whole diff, and change nothing").addOption(yesOption());
}

function withLimit(command: Command): Command {
  const text = "show the diff of this many keys of each kind (default: 10, or all with --dry-run)";
  return command.option("--limit <count>", text, parsePositive);
}

function withDirectory(command: Command): Command {
  return command
    .argument("<prefix>", "it ends with /")
    .argument("<dir>", "it has one file for each key")
    .hook("preAction", (self) => requireDirectoryPrefix(self.processedArgs[0], self));
}

function parseDigest(text: string): string {
  if (/^[0-9a-f]{64}$/.test(text)) return text;
  throw new InvalidArgumentError('It must be the 64 hex digits after "Digest:".');
}

function writeCommand(name: string): Command {
  return guardedCommand(name)
    .option("--json", "print the result as JSON")
    .option(
      "--idempotency-key <key>",
      "unique id for this write, which makes it safe to repeat for ten minutes",
      parseIdempotencyKey,
    );
}

function keyCommand(name: string): Command {
  return writeCommand(name)
    .argument("<key>")
    .option(
      "--prev-revision <revision>",
      "write only if the key has this revision; 0 means that it must not exist",
      parseCount,
    );
}
