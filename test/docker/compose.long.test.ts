import { describe, expect, it } from "vitest";
import { undoLines } from "../kv/revert/person.ts";
import { BLOCKS } from "../docs/snippets/blocks.ts";
import { INSTALL_MS, privateClone } from "../support/private-clone.ts";
import { HAS_DOCKER } from "./has-docker.ts";

const [START, KILL, LOSE, END] = BLOCKS.filter(
  ({ page, code }) => page === "docs/how-to/run-members.md" && code.includes("docker compose"),
).map(({ code }) => code.replaceAll(/(?<=--project-name |volume rm )synod/g, "synod-test"));

describe.runIf(HAS_DOCKER)("the Compose guide, as printed (needs Docker)", () => {
  // Another name keeps the test away from the volumes of somebody who follows the guide.
  const { type } = privateClone(
    "cd deploy; sudo rm -rf key credentials; docker compose --profile setup down --volumes --rmi local",
    {
      COMPOSE_PROJECT_NAME: "synod-test",
    },
  );
  const inDeploy = (commands = "false"): Promise<string> => type(`cd deploy\n${commands}`);
  const memberIds = (): Promise<string[]> =>
    Promise.all(
      ["a", "b", "c"].map(
        async (name) => JSON.parse(await inDeploy(`docker compose exec -T ${name} synod status --json`)).id as string,
      ),
    );

  it("starts three members", { timeout: INSTALL_MS }, async () => {
    expect((await type(START ?? "false")).match(/^[abc] +(leader|follower)/gm)).toHaveLength(3);
  });

  it("serves only clients with credentials on the three ports of the machine", async () => {
    const run = 'docker run --rm --network host --user "$(id -u)" -v "$PWD/credentials:/credentials:ro" synod-test-a';
    const get = (flags: string): Promise<string> =>
      inDeploy(`for port in 7400 7401 7402; do ${run} kv get greeting --endpoint 127.0.0.1:$port ${flags}; done`);
    expect(await get("--credentials /credentials")).toMatch(/^(hello\s*){3}$/);
    expect(await get("2>&1 || true")).toMatch(/^(SYNOD_ERR_TLS_REQUIRED.*\s*){3}$/);
  });

  /** As in a member's pod, only the volume can be written. */
  const LIKE_A_POD = `docker run --rm -i --read-only --network container:synod-test-a-1 -e SYNOD_KEY_DIR=/key \
    -v "$PWD/key:/key:ro" -v synod-test_data-a:/var/lib/synod --entrypoint env synod-test-a`;

  it.each([
    ["Compose", "docker compose exec -T a"],
    ["a read-only root", LIKE_A_POD],
  ])("runs the undo that a delete prints, and the undo of that, under %s", async (_, exec) => {
    const run = (line = "false"): Promise<string> => inDeploy(`${exec} ${line} 2>&1 </dev/null`);
    await run("synod kv put p/a 1");
    const reverted = await run(undoLines(await run("synod kv del --prefix p/"))[0]);
    expect(reverted).toMatch(/1 key to create, 0 to change, 0 to delete.*Reverted 1 key/s);
    expect(await run(undoLines(reverted)[0])).toMatch(/0 keys to create, 0 to change, 1 to delete.*Reverted 1 key/s);
  });

  it("answers a backup to a file with a command that works", async () => {
    const refusal = await inDeploy("! docker compose exec a synod backup save x.backup 2>&1");
    await inDeploy(/docker compose .*/.exec(refusal)?.[0].replace("SERVICE", "a"));
    expect(await inDeploy("docker run --rm -i synod-test-a backup check - < synod.backup")).toContain("is complete");
  });

  it.each([
    ["backup save x.backup", "kubectl exec POD -- synod backup save - >"],
    ["backup check -", "(see --scratch)"],
    ["backup restore - --name a --data d --peers a=a:1", "Choose a directory"],
    ["kv revert p/ --revision 1 --directory d", "with --kubernetes NAME"],
    ["chaos --yes", "with --report"],
    ["dev", "with --data"],
  ])("says what to do if `synod %s` meets a read-only root", async (words, cure) => {
    const refusal = await inDeploy(`! ${LIKE_A_POD} synod ${words} < synod.backup 2>&1`);
    expect(refusal).toContain(cure);
  });

  it("imports from standard input under a read-only root", async () => {
    const file = '{"key":"imported","value":"1"}{"exportedKeys":1,"revision":1}';
    expect(await inDeploy(`echo '${file}' | ${LIKE_A_POD} synod kv import -`)).toContain("Imported 1 key.");
  });

  it("serves while a member is killed, and takes it back", async () => {
    const before = await memberIds();
    expect(await inDeploy(KILL)).toContain("hello");
    expect(await memberIds()).toEqual(before);
  });

  it("replaces a member that has lost its volume", async () => {
    const [a, b, c] = await memberIds();
    expect(await inDeploy(LOSE)).toContain("hello");
    expect(await memberIds()).toEqual([a, b, expect.not.stringMatching(`^${c}$`)]);
    const members = async () =>
      (await inDeploy("docker compose exec c synod status")).split("\n\n")[0]?.split("\n").slice(1);
    await expect.poll(members).toEqual(Array(3).fill(expect.stringMatching(/ (leader|follower) .* 2\/2 /)));
  });

  it("deletes only that member's volume if the cluster is stopped", async () => {
    await inDeploy(`docker compose down\n${LOSE?.split("docker compose up")[0]}`);
    const volumes = await type("docker volume ls --quiet --filter name=synod-test");
    expect(volumes.match(/data-\w/g)).toEqual(["data-a", "data-b"]);
  });

  it("leaves no volume behind", async () => {
    await inDeploy(END);
    expect(await type("docker volume ls --quiet --filter name=synod-test")).toBe("");
  });
});
