import { spawn } from "node:child_process";
import { hash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { backupBytes } from "../../../src/api/backup-format.ts";
import { askForKeys } from "../../../src/controller/backup-jobs/key-server.ts";
import { runInPod } from "../../../src/controller/backup-jobs/tasks.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { SILENT } from "../../../src/base/text/progress.ts";
import type { KubeClient } from "../../../src/controller/kube/client.ts";
import { restoreJob } from "../../../src/controller/manifests/restore-job.ts";
import { argsOf } from "../../../src/controller/manifests/task-job.ts";
import { plan } from "../../../src/controller/plan/plan.ts";
import { observeBackupPods } from "../../../src/controller/reconcile/observe-backup-pods.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { observe, UNSTARTED } from "../plan/observation.ts";
import { Machine, put } from "../../store/helpers.ts";
import { factsOf } from "../../backup/files/facts.ts";

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "synod-job-"));
  return () => rm(directory, { recursive: true });
});

async function save(facts: object, machine = new Machine()): Promise<string> {
  const [file, { state }] = [join(directory, "a.backup"), machine];
  await writeFile(file, backupBytes({ ...factsOf(state), ...facts }, state.snapshot().chunks()));
  return file;
}

/** Runs the task of the controller's job, and shows the controller its outcome as Kubernetes would. */
async function restore(location: string, narrator = SILENT) {
  const restoreFrom = { claimName: "backups", allowEmpty: true };
  const observed = observe({ spec: { restoreFrom } }, UNSTARTED);
  const job = restoreJob(observed.cluster, restoreFrom, false);
  const task = JSON.parse(job.spec?.template.spec?.containers[0]?.args?.[2] ?? "");
  const file = join(directory, "outcome");
  const exitCode = await runInPod({ ...task, location, data: join(directory, "data") }, file, narrator).then(
    () => 0,
    () => 1,
  );
  const message = (await readFile(file)).subarray(-4_096).toString();
  const pod = { status: { containerStatuses: [{ name: "backup", state: { terminated: { exitCode, message } } }] } };
  const client = { list: async () => ({ items: [pod] }) } as object as KubeClient;
  const objects = new Map([["Job/demo-restore", { ...job, status: { succeeded: 1 - exitCode } }]]);
  const seen = await observeBackupPods(client, observed.cluster, { objects, statefulSet: null }, 0);
  const conditions = plan({ ...observed, objects, ...seen }).status?.conditions;
  return { rules: seen.backupRules, problem: conditions?.find(({ type }) => type === "Degraded")?.message };
}

it("hands the access rules to the controller, and writes no data if they do not fit", async () => {
  const rules = Array.from({ length: 200 }, () => ({ namespace: randomUUID(), may: "write" }));
  expect((await restore(await save({ rules }))).problem).toContain("too many access rules");
  expect(existsSync(join(directory, "data"))).toBe(false);
  expect((await restore(await save({ rules: rules.slice(0, 2) }))).rules).toEqual(rules.slice(0, 2));
});

it("bootstraps a cluster without rules from an empty archive", async () => {
  expect((await restore(join(directory, "archive"))).rules).toBe("none");
  expect(existsSync(join(directory, "data"))).toBe(true);
});

it("shows the first 35 candidates of a long refusal in the condition", async () => {
  const candidates = Array.from({ length: 50 }, () => randomUUID().padEnd(110, "."));
  const progress = () => Promise.reject(new SynodError("SYNOD_ERR_NO_RESTORE_POINT", candidates.join(" ")));
  const { problem } = await restore(await save({}), { ...SILENT, progress });
  expect(problem).toContain(`SYNOD_ERR_NO_RESTORE_POINT: ${candidates.slice(0, 35).join(" ")}`);
});

it("gives keys only to the holder of the secret, logs none, and fails a transfer that breaks", async () => {
  const machine = new Machine();
  machine.apply(put("treasure", "gold"));
  for (let n = 0; n < 40; n++) machine.apply(put(`large/${n}`, "x".repeat(500_000)));
  const [port = 0] = await freePorts(1, "127.0.0.1");
  const secretHash = hash("sha256", "sesame");
  const args = argsOf({ step: "keys", location: await save({}, machine), point: {}, port, secretHash });
  const child = spawn(process.execPath, [...SYNOD.slice(1), ...args.with(3, join(directory, "outcome"))]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const log = Promise.all([text(child.stdout), text(child.stderr)]);
  const ask = (secret: string, prefix: string) => askForKeys(`http://127.0.0.1:${port}`, secret, prefix);

  const { parts } = await vi.waitUntil(() => ask("sesame", "t"), 60_000);
  expect(await text(parts)).toMatch(/^{"key":"treasure","value":"gold".*\n{"exportedKeys":1,/);
  for (const guess of ["", secretHash]) expect(await ask(guess, "t")).toBeUndefined();
  const large = await ask("sesame", "large/");
  child.kill("SIGKILL");
  expect((await log).join()).not.toMatch(/treasure|gold/);
  await expect(large && text(large.parts)).rejects.toThrow("broke before all keys had arrived");
});
