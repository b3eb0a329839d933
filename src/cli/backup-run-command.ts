import { resolve } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { toMs } from "../base/time/clock.ts";
import { Archiver, reportable } from "../backup/archiver/archiver.ts";
import { checkInChild } from "../backup/archiver/check-in-child.ts";
import { MAX_ARCHIVE_NAME_CHARS } from "../api/archiving.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { ArchiverClient } from "../backup/archiver/archiver-client.ts";
import { DEFAULT_BACKUP_RETENTION, DEFAULT_BACKUP_RETENTION_MS } from "../base/defaults.ts";
import { badRequest } from "../base/input/checks.ts";
import { printable } from "../base/text/printable.ts";
import { LogOutput } from "../server/process/log-output.ts";
import type { ScratchFlags } from "../backup/restore/save-and-check.ts";
import { openStore } from "../backup/archive/backup-location.ts";
import { callKeys, clientEndpoints } from "./endpoint.ts";
import { type EndpointFlags, type KeyFlags, withEndpoint, withKeyDir } from "./shared-options.ts";
import { parseSeconds } from "./value-parsers.ts";
import { connectAdmin } from "./whole-clients.ts";

/**
 * How long the last output may take before the process exits by force, so that a hanging upload cannot keep it alive.
 */
const EXIT_MS = 1_000;

interface RunFlags extends EndpointFlags, KeyFlags, ScratchFlags {
  readonly retention?: number;
}

export function runCommand(): Command {
  return withKeyDir(withEndpoint(new Command("run")))
    .description("archive every write within seconds, with full backups as needed, until it is stopped")
    .argument("<archive>", "directory or s3:// URL; a directory is created if it does not exist")
    .addOption(
      new Option(
        "--retention <duration>",
        `how far back a restore can go, as in 12h or 30d (default: as before, and at least ${DEFAULT_BACKUP_RETENTION})`,
      ).argParser(parseRetention),
    )
    .action(run);
}

export function forgetCommand(): Command {
  return withKeyDir(withEndpoint(new Command("forget")))
    .description("make the cluster forget its archives, until their archivers report again; deletes nothing")
    .action(forget);
}

/**
 * Parses how long to keep backups. Refuses "7" (days or seconds?) and "6m" (months or minutes?), because a wrong guess
 * would delete backups.
 */
function parseRetention(text: string): number {
  if (/^[1-9]\d{0,8}[shd]$/.test(text)) return toMs(parseSeconds(text));
  throw new InvalidArgumentError("It must be a whole number with a unit, which is s, h or d, as in 12h or 30d.");
}

async function run(archive: string, { endpoint, retention, scratch, ...keyFlags }: RunFlags): Promise<void> {
  if (archive === "" || archive === "-") throw badRequest("The archive must be a directory or an s3:// URL.");
  // Fail now if there is neither an endpoint nor a local cluster, because the archiver would retry in vain.
  clientEndpoints(endpoint);
  const store = await openStore(archive);
  const members = new ArchiverClient({
    endpoints: () => clientEndpoints(endpoint),
    keys: () => callKeys(keyFlags, endpoint),
  });
  const output = new LogOutput();
  const say = (line: string): void => output.write(`${new Date().toISOString()} ${printable(line)}\n`);
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());
  // Use an absolute path, because `synod status` shows the archive's place and name to people on other machines.
  const place = archive.startsWith("s3:") ? archive.replace(/\/+$/, "") : resolve(archive);
  const name = reportable((process.env["SYNOD_ARCHIVE_NAME"] || place).slice(-MAX_ARCHIVE_NAME_CHARS));
  const kept = { retentionMs: retention ?? DEFAULT_BACKUP_RETENTION_MS, hasDefaultRetention: retention === undefined };
  const options = { archive: place, name, store, members, ...kept, scratch, say };
  try {
    await new Archiver({ ...options, check: checkInChild, clock: systemClock }, stop.signal).run();
  } finally {
    await output.flush(EXIT_MS);
    setTimeout(() => process.exit(), EXIT_MS).unref();
  }
}

async function forget(flags: EndpointFlags & KeyFlags): Promise<void> {
  const admin = await connectAdmin(flags);
  const { cluster, archives = [] } = await admin.call((member) => member.status());
  await admin.call((member) => member.forgetArchive());
  const names = archives.map(({ name }) => printable(name)).join(", ");
  const outcome = names === "" ? "knew no archive" : `has forgotten ${names}`;
  process.stdout.write(`Cluster ${cluster} ${outcome}. It expects no archiver, until one reports again.\n`);
}
