import { Command } from "commander";
import { toMs } from "../base/time/clock.ts";
import { moveMembers } from "../client/admin/move-members.ts";
import type { AdminClient, CatchUpOptions } from "../client/admin/admin.ts";
import { defaultFetch } from "../security/credentials/authenticated-fetch.ts";
import { membersNamed } from "../engine/cluster/members-by-name.ts";
import type { MemberEntry, Members, ResetOptions } from "../api/types.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { describeHealth } from "../client/admin/describe-health.ts";
import { count, printableJson, shellWord } from "../base/text/printable.ts";
import { givenKeys } from "./endpoint.ts";
import { type EndpointFlags, type KeyFlags, withEndpoint, withKeyDir } from "./shared-options.ts";
import { formatTable } from "./table.ts";
import { parseMemberAddress, parseMemberId, parseCount, parseUrls, parseSeconds } from "./value-parsers.ts";
import { withProgress } from "./progress.ts";
import { connectAdmin } from "./whole-clients.ts";

/** How long to retry a change whose outcome is unknown, in milliseconds. */
const RETRY_MS = 60_000;

interface Flags extends KeyFlags, EndpointFlags {
  readonly configuration?: number;
  readonly force?: true;
}

interface WaitFlags extends Flags {
  readonly wait: number;
}

const MEMBER = "name or id of the member";
const NEW_ADDRESS = "address of the new member, which must run with an empty data directory";

export function memberCommand(): Command {
  const member = new Command("member").description("list and change the members of a cluster");
  member.addCommand(
    subcommand("list")
      .description("list voters and learners with their progress")
      .option("--json", "print the result as JSON")
      .action(list),
  );
  member.addCommand(
    withWait(change("add"))
      .description("add a new member: first as a learner, then as a voter once it has caught up")
      .argument("<host:port>", NEW_ADDRESS, parseMemberAddress)
      .option("--learner", "leave it a learner, without a vote")
      .action(add),
  );
  member.addCommand(
    change("promote")
      .description("make a learner a voter")
      .argument("<member>", MEMBER)
      .option("--replaces <member>", "remove this voter in the same step")
      .action(promote),
  );
  member.addCommand(
    change("remove")
      .description("remove a member; keep it running until the command returns")
      .argument("<member>", MEMBER)
      .action(remove),
  );
  member.addCommand(
    withWait(change("replace"))
      .description("replace a lost or fenced member with a new one")
      .argument("<member>", "name or id of the member to replace")
      .argument("<host:port>", NEW_ADDRESS, parseMemberAddress)
      .action(replace),
  );
  member.addCommand(
    withKeyDir(new Command("move"))
      .description("tell the members their new addresses; works without a leader")
      .argument("<url...>", "URLs of all members, at their current addresses", parseUrls)
      .option("--wait <duration>", "how long to wait for the cluster to elect a leader", parseSeconds, 60)
      .action(move),
  );
  member.addCommand(
    subcommand("reset")
      .description("delete the data of the removed or fenced member at --endpoint, and stop it")
      .argument("<member-id>", "id of that member; after a restart it is a new member with a new id", parseMemberId)
      .option("--discard-fork", "proceed even if it keeps one side of a fork; see `synod fork --help`")
      .option("--force", "proceed even if it is fenced and finds no quorum that serves without it")
      .action(reset),
  );
  member.addCommand(
    subcommand("transfer-leadership")
      .description("make a voter the leader")
      .argument("<member>", "name or id of the voter")
      .action(transfer),
  );
  return member;
}

function subcommand(name: string): Command {
  return withKeyDir(withEndpoint(new Command(name)));
}

function change(name: string): Command {
  return subcommand(name)
    .option(
      "--configuration <number>",
      "fail if the members have changed since `synod member list` showed this number",
      parseCount,
    )
    .option("--force", "proceed even if the new configuration would have no live majority");
}

function withWait(command: Command): Command {
  return command.option("--wait <duration>", "how long to wait for the new member to catch up", parseSeconds, 600);
}

async function list(flags: Flags & { readonly json?: true }): Promise<void> {
  const members = await (await clientFor(flags)).members();
  if (flags.json === true) process.stdout.write(`${printableJson(members)}\n`);
  else show(members);
}

async function add(
  address: string,
  { learner, wait, ...flags }: WaitFlags & { readonly learner?: true },
): Promise<void> {
  const client = await clientFor(flags);
  const newMember = await client.add(address, flags);
  if (newMember.role === "learner") await requireUniqueName(client, newMember);
  if (learner === true) return void process.stdout.write(`${newMember.name} is a learner\n`);
  await becomeVoter(client, newMember, { waitMs: toMs(wait), force: flags.force });
}

async function promote(member: string, { replaces, ...flags }: Flags & { readonly replaces?: string }): Promise<void> {
  const client = await clientFor(flags);
  const id = await idOf(client, member, "learner");
  const replaced = replaces === undefined ? undefined : await idOf(client, replaces, "voter");
  show(await client.promote(id, { ...flags, replaces: replaced }));
}

async function remove(member: string, flags: Flags): Promise<void> {
  const client = await clientFor(flags);
  show(await client.remove(await idOf(client, member), flags));
}

/** Prints the id of a member given by name. If the command is interrupted, it must be repeated with the id. */
async function idOf(client: AdminClient, member: string, role?: "voter" | "learner"): Promise<string> {
  const id = await client.idOf(member, role);
  if (id !== member) printId(member, id);
  return id;
}

function printId(name: string, id: string): void {
  process.stderr.write(`${name} has the id ${id}\n`);
}

/** A learner cannot be promoted while a voter has its name. Fail now, rather than after it has caught up. */
async function requireUniqueName(client: AdminClient, { id, name }: MemberEntry): Promise<void> {
  const { members } = await client.members();
  if (!members.some((member) => member.role === "voter" && member.name === name)) return;
  throw new SynodError(
    "SYNOD_ERR_NAME_TAKEN",
    `The new member is a learner now, but it cannot become a voter: another voter is also named ${name}.\n` +
      `To replace that voter:   synod member promote ${id} --replaces ${name}\n` +
      `To undo:                 synod member remove ${id}`,
  );
}

/** Looks up the old member before adding the new one, because both may have the same name. */
async function replace(member: string, address: string, { wait, ...flags }: WaitFlags): Promise<void> {
  const client = await clientFor(flags);
  const before = await client.members();
  const old = before.members.find(({ id }) => id === member) ?? membersNamed(before.members, member, "voter")[0];
  const removed = before.removed.includes(member);
  // Succeed if the member has already been replaced, so that the command is safe to repeat.
  if (removed && before.members.some((entry) => entry.address === address)) return show(before);
  if (old === undefined) {
    throw new SynodError(
      "SYNOD_ERR_NO_SUCH_MEMBER",
      removed
        ? `${member} was removed already. To add the new member: synod member add ${shellWord(address)}`
        : `There is no member ${member}. To refer to a removed member, use its id.`,
    );
  }
  if (member !== old.id) printId(member, old.id);
  if (old.role === "learner") return await replaceLearner(client, old, address, flags);
  const newMember = await client.add(address, flags);
  if (newMember.role === "voter") throw notNew(newMember, old, address);
  await becomeVoter(client, newMember, { waitMs: toMs(wait), force: flags.force, replaces: old.id });
}

function notNew(found: MemberEntry, old: MemberEntry, address: string): SynodError {
  const what =
    found.id === old.id
      ? `${old.name} itself still runs at ${address}. If that is already the new member, there is nothing left to do. Otherwise stop it, empty its data directory, start it and try again.`
      : `${address} is the voter ${found.name}. Start a new member, with an empty data directory, and give its address.`;
  return new SynodError("SYNOD_ERR_BAD_REQUEST", what);
}

/** Removes a learner and then adds its replacement. That order is safe because a learner does not vote. */
async function replaceLearner(client: AdminClient, old: MemberEntry, address: string, flags: Flags): Promise<void> {
  await client.remove(old.id, flags);
  process.stderr.write(`removed ${old.name}\n`);
  const { name } = await client.add(address, { force: flags.force });
  process.stderr.write(`${name} is a learner\n`);
  show(await client.members());
}

async function becomeVoter(client: AdminClient, newMember: MemberEntry, options: CatchUpOptions): Promise<void> {
  process.stderr.write(
    newMember.role === "voter"
      ? `${newMember.name} is already a voter\n`
      : `${newMember.name} is a learner; waiting for it to catch up\n`,
  );
  show(await catchUpAndPromote(client, newMember, options));
}

async function move(urls: string[], { wait, ...keyFlags }: KeyFlags & { readonly wait: number }): Promise<void> {
  const keys = await givenKeys(keyFlags);
  const options = { urls, fetch: defaultFetch(keys), keys, retry: { forMs: toMs(wait) } };
  show(await withProgress("moving the members", () => moveMembers(options)));
}

async function reset(id: string, flags: Flags & ResetOptions): Promise<void> {
  const { name } = await (await clientFor(flags)).reset(id, flags);
  process.stdout.write(`${name} is deleting its data and stopping; after a restart it is a new member\n`);
}

async function transfer(member: string, flags: Flags): Promise<void> {
  show(await (await clientFor(flags)).transferLeadership(member));
}

function clientFor(flags: Flags): Promise<AdminClient> {
  return connectAdmin(flags, { forMs: RETRY_MS, onOutcomeUnknown: printRetry });
}

function printRetry({ code, message }: SynodError): void {
  process.stderr.write(`${code}: ${message}\nRetrying for up to a minute.\n`);
}

function show({ configuration, pending, members }: Members): void {
  const rows = members.map(({ name, role, leader, behind, caughtUp, health, id, address }) => [
    name,
    leader ? "leader" : role,
    behind === null ? "?" : String(behind),
    caughtUp === null ? "?" : caughtUp ? "yes" : "no",
    pending === null ? "?" : describeHealth(health),
    id,
    address,
  ]);
  process.stdout.write(formatTable(["MEMBER", "ROLE", "BEHIND", "CAUGHT UP", "HEALTH", "ID", "ADDRESS"], rows));
  const state = pending === null ? " (possibly outdated: no leader answers)" : pending ? " (change in progress)" : "";
  process.stdout.write(`configuration ${configuration}${state}\n`);
}

function catchUpAndPromote(admin: AdminClient, learner: MemberEntry, options: CatchUpOptions): Promise<Members> {
  return withProgress(`${learner.name} is catching up`, (report) =>
    admin.promoteWhenCaughtUp(learner, { ...options, onBehind: (slots) => report(`${count(slots, "slot")} behind`) }),
  );
}
