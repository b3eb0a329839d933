import { expect, it } from "vitest";
import { ERRORS, type ErrorCode } from "../../src/base/errors/table.ts";
import { synod } from "../harness/process/separate-members.ts";
import { serve } from "../support/serve.ts";

const ID = "4".repeat(32);
const member = (id: string, name: string) => ({
  id,
  name,
  address: "h:4",
  role: "voter",
  leader: false,
  behind: 0,
  heardMs: 1,
  caughtUp: true,
  health: { live: true, ready: true, reason: "ok" },
});
const VOTERS = [member("1".repeat(32), "n1"), member(ID, "n4")];
const LEARNER = { ...member("5".repeat(32), "n5"), role: "learner" };
const GONE = "6".repeat(32);

/** A member that lists the voters n1 and n4 and the learner n5. Changes fail with these codes, then succeed. */
async function serving(...codes: readonly (ErrorCode | "lost")[]): Promise<{ url: string; asked: string[] }> {
  const asked: string[] = [];
  const left = [...codes];
  const endpoint = await serve(({ method, url, socket }, response) => {
    asked.push(`${method} ${url}`);
    const code = method === "GET" ? undefined : left.shift();
    if (code === "lost") return void socket.destroy();
    if (code !== undefined)
      return void response.writeHead(ERRORS[code].status).end(JSON.stringify({ code, message: "refused by the test" }));
    response.end(
      JSON.stringify({
        configuration: 7,
        pending: false,
        members: method === "GET" ? [...VOTERS, LEARNER] : [VOTERS[0], LEARNER],
        removed: [GONE],
        added: LEARNER.id,
      }),
    );
  });
  return { url: endpoint, asked };
}

const run = (url: string, ...args: string[]) => synod(["member", ...args, "--endpoint", url]);

it("lists the members as JSON", async () => {
  const { output } = await run((await serving()).url, "list", "--json");
  expect(JSON.parse(output)).toMatchObject({ configuration: 7, members: [...VOTERS, LEARNER] });
});

it("removes a named member by its id, and retries until the outcome is known", async () => {
  const { url, asked } = await serving("SYNOD_ERR_CHANGE_UNKNOWN", "lost", "SYNOD_ERR_NO_LEADER");
  const { code, output } = await run(url, "remove", "n4");
  expect([code, output]).toEqual([
    0,
    expect.stringMatching(
      new RegExp(
        `^n4 has the id ${ID}\nSYNOD_ERR_CHANGE_UNKNOWN: refused by the test\nRetrying for up to a minute.\nMEMBER `,
      ),
    ) as string,
  ]);
  expect(asked).toEqual(["GET /v1/members", ...Array.from({ length: 4 }, () => `DELETE /v1/members/${ID}`)]);
});

it("promotes a named learner in place of a named voter by their ids", async () => {
  const { url, asked } = await serving();
  expect((await run(url, "promote", "n1", "--replaces", "n4")).code).toBe(0);
  expect(asked).toEqual(["GET /v1/members", "GET /v1/members", `POST /v1/members/${"1".repeat(32)}/promote`]);
});

it("replaces a learner by removing it before it adds the new one", async () => {
  const { url, asked } = await serving();
  expect((await run(url, "replace", "n5", "h:5")).code).toBe(0);
  expect(asked).toEqual(["GET /v1/members", `DELETE /v1/members/${LEARNER.id}`, "POST /v1/members", "GET /v1/members"]);
});

it("does not replace a removed member, and suggests adding the new one", async () => {
  const { url, asked } = await serving();
  expect(await run(url, "replace", GONE, "h:9")).toMatchObject({
    code: 1,
    output: expect.stringContaining(
      `${GONE} was removed already. To add the new member: synod member add h:9`,
    ) as string,
  });
  expect(asked).toHaveLength(1);
});

it("does not retry a change that was certainly not made", async () => {
  const { url, asked } = await serving("SYNOD_ERR_CHANGE_PENDING");
  const { code, output } = await run(url, "remove", ID);
  expect([code, output]).toEqual([
    1,
    expect.stringMatching(/^SYNOD_ERR_CHANGE_PENDING: .*\nNothing was changed/) as string,
  ]);
  expect(asked).toHaveLength(1);
});

it("reports an unknown name, and that removed members are named by their id", async () => {
  const { url, asked } = await serving();
  expect(await run(url, "replace", "n6", "h:5")).toMatchObject({
    code: 1,
    output: expect.stringMatching(
      /^SYNOD_ERR_NO_SUCH_MEMBER: There is no member n6\. To refer to a removed member, use its id\.\n$/,
    ) as string,
  });
  expect(asked).toHaveLength(1);
});
