import { mkdir, symlink } from "node:fs/promises";
import { basename, join } from "node:path";
import { run } from "../../tools/programs.ts";
import { provide } from "../../tools/install/install.ts";
import { cached } from "./cache.ts";
import { LEFT_OUT } from "./exceptions.ts";
import { goOutcomes, pytestOutcomes } from "./outcomes.ts";
import type { Job } from "./sandbox.ts";

/** Builds a suite, and returns the jobs for its wanted tests. It asks once about each of its tests. */
type Suite = (wanted: (test: string) => boolean) => Promise<Job[]>;
type Module = "etcd" | "kubernetes";

const HERE = import.meta.dirname;

const go = (module: Module, ...args: string[]): Promise<string> => run("go", args, { cwd: join(HERE, module) });

/** Returns the test binary of a package. With -trimpath, it shares compiled packages with `npm run tools`. */
async function compile(module: Module, path: string): Promise<string> {
  const sources = path.startsWith(".") ? `${path.slice(2)}/*.go` : "embedded/**/*.go";
  // Keep the name that `go test` gives, because Kubernetes' tests expect it as the field manager of their writes.
  const name = `${basename(path)}.test`;
  const directory = await cached(name, `${module}/{go.mod,${sources}}`, async (output) => {
    const flags = ["-vet=off", "-trimpath", "-ldflags=-s -w", "-tags=e2e"];
    await go(module, "test", "-c", ...flags, "-o", join(output, name), path);
  });
  return join(directory, name);
}

async function testsOf(binary: string, cwd: string): Promise<string[]> {
  return (await run(binary, ["-test.list=^Test"], { cwd })).split("\n").filter((line) => line.startsWith("Test"));
}

const exactly = (test: string): string => `^${test.replaceAll("/", "$/^")}$`;
const SUBTESTS_LEFT_OUT = LEFT_OUT.flatMap(({ tests }) => tests.match(/\S+\/\S+/g) ?? [])
  .map(exactly)
  .join("|");

/** These need global state that an earlier test of their package leaves, so that test runs in their process too. */
const AFTER: Readonly<Record<string, string>> = {
  TestWatchListIsSynchronisedWhenNoEventsFromStoreReceived: "TestCreateWithTTL",
};
const patternOf = (test: string): string => [AFTER[test] ?? [], test].flat().map(exactly).join("|");

/** Each test gets a process, because a panic or a leak would end or skip the tests after it. */
const goJob = (test: string, cwd: string, command: Job["command"]): Job => ({
  name: test,
  tests: [test],
  cwd,
  command: (bin) => [...command(bin), "-test.v", `-test.run=${patternOf(test)}`, `-test.skip=${SUBTESTS_LEFT_OUT}`],
  outcomes: goOutcomes,
});

/** etcd's tests find these files by relative paths. */
async function etcdTree(): Promise<string> {
  const download = async (name: string) => JSON.parse(await go("etcd", "mod", "download", "-json", name));
  return cached("tree", "etcd/go.mod", async (directory) => {
    const tests = await download("go.etcd.io/etcd/tests/v3");
    const root = await download("go.etcd.io/etcd/v3@v3.7.5");
    await mkdir(join(directory, "tests", "suite"), { recursive: true });
    await symlink(join(tests.Dir, "fixtures"), join(directory, "tests", "fixtures"));
    await symlink(join(root.Dir, "etcd.conf.yml.sample"), join(directory, "etcd.conf.yml.sample"));
  });
}

/** A test can leave data and sockets in its directory, so each gets a copy of the tree. */
const IN_A_COPY = ["sh", "-c", 'cp -R . "$TMPDIR/tree" && cd "$TMPDIR/tree/tests/suite" && exec "$@"', "sh"];

function etcdSuite(path: string, names?: string[]): Suite {
  return async (wanted) => {
    const binary = await compile("etcd", path);
    const tree = await etcdTree();
    // EXPECT_DEBUG copies the output of the servers and of etcdctl to the log.
    const command = (bin: string) => [...IN_A_COPY, "env", "EXPECT_DEBUG=1", binary, `-bin-dir=${bin}`];
    return (names ?? (await testsOf(binary, tree))).filter(wanted).map((test) => goJob(test, tree, command));
  };
}

function kubernetesSuite(members: number, ...paths: string[]): Suite {
  return async (wanted) => {
    // A test that was compiled with -trimpath finds its files through these variables.
    const variables = [`TEST_SRCDIR=${await go("kubernetes", "env", "GOMODCACHE")}`, "TEST_WORKSPACE=."];
    const jobs: Job[] = [];
    for (const path of paths) {
      const binary = await compile("kubernetes", path);
      const cwd = await go("kubernetes", "list", "-find", "-f", "{{.Dir}}", path);
      for (const test of (await testsOf(binary, cwd)).filter(wanted))
        jobs.push({ ...goJob(test, cwd, () => ["env", ...variables, binary]), members });
    }
    return jobs;
  };
}

/** Only the source archive of the package has the tests. */
async function installPythonEtcd3(directory: string): Promise<void> {
  const pip = (...args: string[]) => run(join(directory, "bin", "python"), ["-m", "pip", ...args]);
  await run(await provide("python3.11"), ["-m", "venv", directory]);
  await pip("install", "-r", join(HERE, "python", "requirements.txt"));
  await pip("download", "--no-deps", "--no-binary=:all:", "--no-build-isolation", "-d", directory, "etcd3==0.12.0");
  await run("tar", ["-xzf", "etcd3-0.12.0.tar.gz", "--strip-components=1"], { cwd: directory });
}

/**
 * The library's tests share a process and a cluster, because some need the revisions that earlier ones have made. None
 * of them uses TLS, so we add one that does. It starts its own member.
 */
const pythonEtcd3: Suite = async (wanted) => {
  const cwd = await cached("python-etcd3", "python/requirements.txt", installPythonEtcd3);
  const variables = ["PYTHONPATH=etcd3", "PYTHON_ETCD_HTTP_URL=http://127.0.0.1:2379", "TEST_ETCD_VERSION=v3.7"];
  const pytest = [...variables, join(cwd, "bin", "python"), "-B", "-m", "pytest", "--disable-warnings"];
  pytest.push("-p", "no:cacheprovider");
  const jobsOf = async (name: string, file: string, members: number): Promise<Job[]> => {
    const listed = await run("env", [...pytest, "--collect-only", "-q", file], { cwd });
    const tests = (listed.match(/(?<=\.py::)\S+/g) ?? []).filter(wanted);
    const args = [...pytest, "-v", "--tb=short", ...tests.map((test) => `${file}::${test}`)];
    const command = (bin: string) => ["env", `PATH=${join(HERE, "python")}:${bin}:${process.env["PATH"]}`, ...args];
    return tests.length === 0 ? [] : [{ name, tests, cwd, members, command, outcomes: pytestOutcomes }];
  };
  const library = await jobsOf("pytest", "tests/test_etcd3.py", 3);
  return [...library, ...(await jobsOf("tls", join(HERE, "python", "test_tls.py"), 0))];
};

const ROBUSTNESS = ["Kubernetes", "KubernetesCreateDelete", "EtcdPutDeleteLease", "EtcdPut", "EtcdDelete"].flatMap(
  (load) => ["KillLeader", "KillFollower", "PauseLeader", "RestartLeader"].map((fault) => `Test${load}/${fault}`),
);
const STORAGE = "k8s.io/apiserver/pkg/storage";
const APIEXTENSIONS = "k8s.io/apiextensions-apiserver/test/integration";

export const SUITES = {
  storage: kubernetesSuite(0, `${STORAGE}/etcd3`, `${STORAGE}/storagebackend/factory`),
  cacher: kubernetesSuite(0, `${STORAGE}/cacher`),
  apiextensions: kubernetesSuite(1, APIEXTENSIONS, `${APIEXTENSIONS}/conversion`),
  "python-etcd3": pythonEtcd3,
  common: etcdSuite("go.etcd.io/etcd/tests/v3/common"),
  e2e: etcdSuite("go.etcd.io/etcd/tests/v3/e2e"),
  robustness: etcdSuite("./robustness", ROBUSTNESS),
} satisfies Record<string, Suite>;

export type SuiteName = keyof typeof SUITES;
