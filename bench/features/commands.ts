// The command line beside etcdctl.
import { join } from "node:path";
import { shellWord } from "../../src/base/text/printable.ts";
import { type Commands, type Feature, PREFIX as P } from "./feature.ts";

const KEYS = { size: [5_000, "keys"], given: "keys" } as const;
const LOCKS = { size: [500, "locks"], given: "locks" } as const;

/** A command whose cost is its start. */
function short(id: string, synod: string, etcd?: string, before = ":"): Feature {
  const repeated = (line: string): Commands => ({ line: `for i in $(seq $N); do ${line}; done` });
  return { id, size: [2, "runs"], synod: { ...repeated(synod), before }, ...(etcd && { etcd: repeated(etcd) }) };
}

const EXPORT = `synod kv export ${P} > keys.jsonl`;
const FILES = `synod kv export ${P} --dir files`;
const CLEAR = `synod kv del --prefix ${P}`;
const REVISION = `synod kv put mark 1 --json | sed 's/.*"revision":\\([0-9]*\\).*/\\1/' > revision`;
/** The archiver stores the last writes when it is stopped. */
const ARCHIVE = `synod backup run archive > log 2>&1 & until grep -qs 'Saved and checked' log; do sleep 0.1; done
  synod kv import keys.jsonl; kill $!; wait $!`;
const ARCHIVED = `${EXPORT}; ${CLEAR}; ${ARCHIVE}`;
const NEW_MEMBER = "--name a --data new --address 127.0.0.1:1";
const RESTORED = `synod backup save saved; synod backup restore saved ${NEW_MEMBER}`;

const MINIMAL = `node ${shellWord(join(import.meta.dirname, "minimal.cjs"))}`;

export const COMMANDS: readonly Feature[] = [
  short("kv put", "synod kv put k v", "etcdctl put k v"),
  short("kv get", "synod kv get k", "etcdctl get k", "synod kv put k v"),
  short("kv get, minimal script", `${MINIMAL} get`, undefined, "synod kv put k v"),
  short(
    "kv txn",
    `echo '{"then":[{"put":"k","value":"v"}]}' | synod kv txn`,
    "printf '\\nput k v\\n\\n\\n' | etcdctl txn",
  ),
  short("lock", "synod lock job -- true", "etcdctl lock job -- true"),
  short("lock, minimal script", `${MINIMAL} lock`),
  short("elect", "synod elect job -- true"),
  short("register, command", "synod register k v -- true"),
  short("lease grant", "synod lease grant --ttl 60", "etcdctl lease grant 60"),
  short("status", "synod status", "etcdctl endpoint status --cluster"),
  short("status, minimal script", `${MINIMAL} status`),
  short("check", "synod check", "etcdctl endpoint health --cluster"),
  {
    id: "kv list",
    ...KEYS,
    synod: { line: `synod kv list ${P} --values` },
    etcd: { line: `etcdctl get --prefix ${P}` },
  },
  { id: "kv del --prefix", ...KEYS, synod: { line: CLEAR }, etcd: { line: `etcdctl del --prefix ${P}` } },
  { id: "kv export", ...KEYS, synod: { line: EXPORT }, etcd: { line: `etcdctl get --prefix ${P} -w json` } },
  { id: "kv import", ...KEYS, synod: { before: `${EXPORT}; ${CLEAR}`, line: "synod kv import keys.jsonl" } },
  { id: "kv export --dir", ...KEYS, synod: { line: FILES } },
  { id: "kv diff", ...KEYS, synod: { before: FILES, line: `synod kv diff ${P} files` } },
  { id: "kv apply", ...KEYS, synod: { before: `${FILES}; ${CLEAR}`, line: `synod kv apply ${P} files --yes` } },
  { id: "kv history", ...KEYS, synod: { line: `synod kv history ${P}` } },
  {
    id: "kv list --time",
    ...KEYS,
    synod: { before: "sleep 2", line: `synod kv list ${P} --time $(date -u -d '1 second ago' +%FT%T.%3NZ)` },
  },
  {
    id: "kv revert",
    ...KEYS,
    synod: { before: `${REVISION}; ${CLEAR}`, line: `synod kv revert ${P} --revision $(cat revision) --yes` },
  },
  { id: "watch --dir", ...KEYS, synod: { line: `synod watch ${P} --dir files -- sh -c 'kill $PPID'` } },
  {
    id: "watch --current",
    ...KEYS,
    synod: {
      before: `synod kv put ${P}z last`,
      line: `synod watch ${P} --current > log & until tail -c 99 log | grep -q last; do sleep 0.2; done; kill $!; wait $!`,
    },
  },
  { id: "usage", ...KEYS, synod: { line: `synod usage ${P}` } },
  {
    id: "compact",
    ...KEYS,
    synod: { before: CLEAR, line: "synod compact" },
    etcd: {
      before: `etcdctl del --prefix ${P} -w json | sed 's/.*"revision":\\([0-9]*\\).*/\\1/' > revision`,
      line: "etcdctl compact --physical $(cat revision)",
    },
  },
  { id: "locks", ...LOCKS, synod: { line: "synod locks" } },
  { id: "lease list", ...LOCKS, synod: { line: "synod lease list" } },
  {
    id: "backup save",
    ...KEYS,
    synod: { line: "synod backup save saved" },
    etcd: { line: "etcdctl snapshot save saved" },
  },
  {
    id: "backup restore",
    ...KEYS,
    synod: {
      before: "synod backup save saved",
      line: `synod backup restore saved ${NEW_MEMBER}`,
    },
    etcd: { before: "etcdctl snapshot save saved", line: "etcdutl snapshot restore saved --data-dir new" },
  },
  { id: "backup check", ...KEYS, synod: { before: "synod backup save saved", line: "synod backup check saved" } },
  { id: "recover", ...KEYS, synod: { before: RESTORED, line: "synod recover --data new --yes" } },
  { id: "fork export", ...KEYS, synod: { before: RESTORED, line: "synod fork export --data new" } },
  {
    id: "import",
    ...KEYS,
    readsEtcd: true,
    synod: { before: "etcdctl snapshot save saved", line: `synod import --from-etcd saved ${NEW_MEMBER}` },
  },
  { id: "kv import, archived", ...KEYS, synod: { before: `${EXPORT}; ${CLEAR}`, line: ARCHIVE } },
  {
    id: "backup restore, archive",
    ...KEYS,
    synod: { before: ARCHIVED, line: `synod backup restore archive ${NEW_MEMBER}` },
  },
  {
    id: "kv history --archive",
    ...KEYS,
    synod: { before: `${ARCHIVED}; synod compact`, line: `synod kv history ${P} --archive archive` },
  },
];
