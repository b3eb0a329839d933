import { exec } from "node:child_process";
import { promisify } from "node:util";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { serveLive } from "../../src/local/dev/live-server.ts";
import { LocalCluster } from "../../src/local/local-cluster.ts";
import { serveManager } from "../../src/local/dev/manager-api.ts";
import { shellLine } from "../../src/console/commands.ts";
import { Scratch } from "../harness/program.ts";
import { axeFindings, HAS_BROWSER, setHidden, stopClock, useBrowser } from "./browser.ts";
import { LIVE_SLIDE, SLIDES } from "./slides.ts";
import { layoutFaults } from "./layout.ts";
import { SYNOD, synod } from "../harness/process/separate-members.ts";

const scratch = new Scratch();
afterAll(() => scratch.clean());

async function startCluster(nodes = 3): Promise<LocalCluster> {
  const cluster = new LocalCluster({ directory: scratch.directory(), nodes, entry: [...SYNOD, "node"] });
  scratch.onClean(() => cluster.shutdown());
  await cluster.open();
  const close = await serveManager(cluster);
  scratch.onClean(close);
  await cluster.startAll();
  return cluster;
}

/** Serves the cluster as `synod view` does, and returns the link. */
async function serveAsView(cluster: LocalCluster): Promise<string> {
  const server = await serveLive(cluster, {
    isPlayground: false,
    cluster: "shop",
    command: () => "synod",
    actionsOf: () => ["kill"],
    addRoutes: (app) => app.get("/nodes", async () => ({ nodes: [] })),
  });
  onTestFinished(() => server.close());
  return server.link;
}

/** Waits until a write that starts after this call is acknowledged, and the page has counted it. */
async function nextAcknowledgedWrite(page: Page): Promise<void> {
  for (;;) {
    const response = await (await page.waitForRequest("**/live/writes")).response();
    if (response?.ok() === true) break;
  }
  // The page sends one write at a time.
  await page.waitForRequest("**/live/writes");
}

/** Collects all further sentences of the page in its global `sentences`. */
async function recordSentences(page: Page): Promise<void> {
  await page.evaluate(`{
    const story = document.querySelector(".story b");
    window.sentences = story.textContent;
    new MutationObserver(() => (sentences += story.textContent)).observe(story, { subtree: true, characterData: true });
  }`);
}

/** Checks and clicks in one turn. On a busy machine, the page can lose sight of the leader in between. */
async function killLeader(page: Page): Promise<void> {
  await page.waitForFunction(() => {
    const button = document.querySelector<HTMLElement>('.cluster:has(.owl.leader) .main[aria-disabled="false"]');
    button?.click();
    return button !== null;
  });
}

describe.skipIf(!HAS_BROWSER)("the page of a local cluster", () => {
  const open = useBrowser();
  let cluster: LocalCluster;
  beforeAll(async () => void (cluster = await startCluster()));
  // Some tests kill nodes.
  beforeEach(async () => {
    for (const { name, pid } of cluster.list()) if (pid === null) await cluster.start(name);
  });

  it("shows who leads, kills that node, and measures how long nobody can write", async () => {
    const { page, errors } = await open(cluster.managerLink ?? "", { width: 1280, height: 900 });
    // No write may fail because its leader died.
    page.on("response", (response) => {
      if (!response.ok()) errors.push(`${response.url()} failed with ${response.status()}`);
    });
    await nextAcknowledgedWrite(page);

    const killing = page.waitForRequest("**/kill");
    await killLeader(page);
    const killed = (await killing).url().split("/").at(-2);
    await page.getByText(/n\d took over within [\d.]+\sm?s, and nothing was lost/).waitFor();
    expect(await page.locator(".owl.dead").textContent()).toBe(killed);
    expect([...(await layoutFaults(page)), ...(await axeFindings(page))]).toEqual([]);

    await page.getByRole("button", { name: "Lanes" }).click();
    await page.waitForFunction(() => {
      const crowned = document.querySelector(".owl.leader")?.textContent;
      return (
        document
          .querySelector(".lane-view ol")
          ?.textContent?.match(/n\d wins/g)
          ?.at(-1) === `${crowned} wins`
      );
    });
    expect(await layoutFaults(page)).toEqual([]);
    await Promise.all([page.waitForResponse("**/start"), page.getByText(`Bring ${killed} back`).click()]);
    await page.locator(".owl.dead").waitFor({ state: "detached" });
    expect(errors).toEqual([]);
  });

  it("notices a confirmed write that the cluster does not have", async () => {
    const { page } = await open(cluster.managerLink ?? "", { width: 360, height: 740 });
    await page.route("**/live/writes", (route) => route.fulfill({ json: { revision: 1, value: "never written" } }));
    await nextAcknowledgedWrite(page);
    await page.request.post(new URL("/live/writes", page.url()).href);
    await killLeader(page);
    await page.getByText("a write is missing").waitFor();
    expect((await page.request.post(new URL("/live/checks", page.url()).href, { data: [null] })).status()).toBe(400);
  });

  it("neither writes nor kills unasked in a cluster that is no playground", async () => {
    const { page } = await open(await serveAsView(cluster), { width: 360, height: 740 });
    const seen: string[] = [];
    page.on("request", (request) => request.method() === "POST" && seen.push(request.url()));
    page.on("dialog", (dialog) => seen.push(dialog.message()) && dialog.dismiss());
    await killLeader(page);
    await page.getByRole("button", { name: "Write a test key" }).waitFor();
    expect(seen).toEqual([expect.stringContaining("This deletes the pod")]);
  });

  it.each([true, false])(
    "leads to a console that works, also after a reload (playground: %s)",
    async (isPlayground) => {
      const { page, errors } = await open(isPlayground ? (cluster.managerLink ?? "") : await serveAsView(cluster), {
        width: 360,
        height: 640,
      });
      expect(page.url()).not.toContain("token");
      await page.reload();
      await page.getByText("This is Paxos").waitFor();
      expect(await layoutFaults(page)).toEqual([]);
      const withoutToken = await page.context().newPage();
      await withoutToken.goto(page.url());
      await withoutToken.getByText("This is Paxos").waitFor();
      expect(await withoutToken.getByRole("link", { name: "Console" }).count()).toBe(0);
      const answer = page.waitForResponse("**/console/api/members*");
      await page.getByRole("link", { name: "Console" }).tap();
      expect((await answer).status()).toBe(200);
      expect(errors).toEqual([]);
    },
  );

  it("tells of no change after the tab was hidden", async () => {
    const { page } = await open((await startCluster()).managerLink ?? "", { width: 360, height: 740 });
    await nextAcknowledgedWrite(page);
    await recordSentences(page);
    await setHidden(page, true);
    // The server forgets the statuses once it notices that its last page has left.
    await page.waitForTimeout(1_000);
    await setHidden(page, false);
    await nextAcknowledgedWrite(page);
    expect(await page.evaluate("sentences")).toMatch(/^(n\d leads. What if it dies\? ?)*$/);
  });

  it("shows no leader and offers no action once its server is gone", async () => {
    const { page } = await open(cluster.managerLink ?? "", { width: 360, height: 740 });
    await page.locator(".owl.leader").waitFor();
    await page.route("**/live", (route) => route.abort());
    for (const isHidden of [true, false]) await setHidden(page, isHidden);
    await page.getByText("lost contact").waitFor();
    expect(await page.locator(".owl.leader, .nodes button").count()).toBe(0);
  });

  it("sends no writes while hidden, and only one while the cluster is stuck", async () => {
    const { page } = await open(cluster.managerLink ?? "", { width: 360, height: 740 });
    await page.getByRole("button", { name: "Stop writing" }).click();
    await stopClock(page);
    await page.evaluate("window.sent = 0; window.fetch = () => new Promise(() => window.sent++); undefined");
    await page.getByRole("button", { name: "Write a test key" }).press("Enter");
    for (const [isHidden, sent] of [
      [true, 0],
      [false, 1],
    ] as const) {
      await setHidden(page, isHidden);
      await page.clock.runFor(1_000);
      expect(await page.evaluate("window.sent")).toBe(sent);
    }
  });

  it("shows the cluster on a slide of the talk, and the notes in the presenter's window", async () => {
    const link = `${cluster.managerLink?.replace("/?", "/talk?")}#/${LIVE_SLIDE}`;
    const { page: wall, errors } = await open(link, { width: 1280, height: 720 });
    await wall.goto(link);
    expect(wall.url(), "the link was opened a second time").not.toContain("token");
    await wall.getByText("real processes").waitFor();
    const [presenter] = await Promise.all([wall.context().waitForEvent("page"), wall.keyboard.press("s")]);
    const notes = presenter.locator(".speaker-controls-notes");
    await notes.getByText("Kill the leader").waitFor();
    await nextAcknowledgedWrite(wall);
    for (const { from, to } of SLIDES.slice(LIVE_SLIDE + 1)) {
      await wall.keyboard.press("ArrowRight");
      await notes.getByText(`${from} to ${to}.`).waitFor();
    }
    expect(errors).toEqual([]);
  });

  it("is served by each member too, where it explains and cannot do anything", async () => {
    const [member] = cluster.list();
    const { page, errors } = await open(`${member?.url}/`, { width: 360, height: 740 });
    await page.getByText("Network and time are simulated").waitFor();
    await page.getByText("This is Paxos").waitFor();
    expect(await page.getByRole("link", { name: "Console" }).count()).toBe(0);
    expect(errors).toEqual([]);
  });

  it("shows what the member that serves it sees", async () => {
    const { page, errors } = await open(`${cluster.list()[0]?.url}/`, { width: 360, height: 740 });
    await page.getByRole("link", { name: "Status" }).click();
    const card = page.locator(".seat", { hasText: "n2" });
    await card.getByText("connected", { exact: true }).waitFor();
    await cluster.kill("n2");
    await card.getByText("not connected").waitFor();
    expect(await page.locator("main button").count()).toBe(0);
    expect(await axeFindings(page)).toEqual([]);
    await cluster.kill("n1");
    await page.getByText("n1 is not responding").waitFor();
    expect(errors).toEqual([]);
  });
});

describe.skipIf(!HAS_BROWSER)("the page of five members", () => {
  const open = useBrowser();
  let cluster: LocalCluster;
  beforeAll(async () => void (cluster = await startCluster(5)));
  const signal = (name: string, sent: NodeJS.Signals) => process.kill(cluster.node(name).pid as number, sent);
  beforeEach(async () => {
    for (const { name, pid, state } of cluster.list()) {
      if (pid === null) await cluster.start(name);
      else if (state === "paused") await cluster.resume(name);
      else signal(name, "SIGCONT");
    }
  });
  const ways: Record<string, Record<"lose" | "regain", (name: string) => unknown>> = {
    killed: { lose: (name) => cluster.kill(name), regain: (name) => cluster.start(name) },
    stopped: { lose: (name) => cluster.stop(name), regain: (name) => cluster.start(name) },
    paused: { lose: (name) => cluster.pause(name), regain: (name) => cluster.resume(name) },
    // The manager does not know of this.
    hung: { lose: (name) => signal(name, "SIGSTOP"), regain: (name) => signal(name, "SIGCONT") },
  };
  const leaderByStatus = async (member: string): Promise<string | null> =>
    JSON.parse((await synod(["--endpoint", cluster.node(member).url, "status", "--json"])).output).leader;
  const story = (page: Page) => page.locator(".story b").textContent();
  const SOON = { timeout: 30_000 };

  it.each(
    Object.keys(ways).flatMap((way) => [
      [way, "followers"],
      [way, "members with the leader"],
    ]),
  )("says what `synod status` says when three are %s: %s", async (way, whom) => {
    const { page } = await open(cluster.managerLink ?? "", { width: 1280, height: 900 });
    await nextAcknowledgedWrite(page);
    const leader = await leaderByStatus("n1");
    const names = cluster
      .list()
      .map(({ name }) => name)
      .filter((name) => name !== leader);
    const order = whom === "followers" ? [...names, leader as string] : [leader as string, ...names];
    const [victims, survivor] = [order.slice(0, 3), order[4] as string];
    await Promise.all(victims.map((name) => ways[way]?.lose(name)));
    await expect.poll(() => leaderByStatus(survivor), SOON).toBeNull();
    await expect.poll(() => story(page), SOON).toBe("With 2 of 5 members left, the cluster waits.");
    expect(await page.locator(".owl.leader").count()).toBe(0);

    const regainedMs = performance.now();
    for (const name of victims) await ways[way]?.regain(name);
    await expect
      .poll(() => story(page), SOON)
      .toMatch(/^The majority is back, n\d leads after a pause of .* nothing was lost/);
    expect(await story(page)).toContain(`${await leaderByStatus(survivor)} leads`);

    await expect.poll(() => page.locator(".owl.asleep, .owl.dead").count(), SOON).toBe(0);
    await nextAcknowledgedWrite(page);
    await killLeader(page);
    await expect.poll(() => story(page), SOON).toMatch(/^n\d died, n\d took over within/);
    const [, time, unit] = /within ([\d.]+)\s(m?s)/.exec((await story(page)) ?? "") ?? [];
    expect(Number(time) * (unit === "s" ? 1_000 : 1), "the outage is not counted").toBeLessThan(
      performance.now() - regainedMs,
    );
    await page.close();
  });
});

describe.skipIf(!HAS_BROWSER)("a cluster whose first member is gone", () => {
  const open = useBrowser();

  it("takes the page's writes after all members were replaced", async () => {
    const cluster = await startCluster(1);
    const { page } = await open(cluster.managerLink ?? "", { width: 1280, height: 900 });
    await nextAcknowledgedWrite(page);
    await recordSentences(page);
    await cluster.add();
    await cluster.remove("n1");
    await nextAcknowledgedWrite(page);
    expect(await page.evaluate("sentences")).not.toMatch(/waits|majority/);
    await expect.poll(() => page.locator(".story b").textContent()).toMatch(/n2 (leads|took over)/);
  });

  it("runs the console's commands while that member hangs", async () => {
    const cluster = await startCluster();
    const { page } = await open(cluster.managerLink ?? "", { width: 1280, height: 900 });
    const viewer = page.waitForResponse("**/console/api/viewer*");
    await page.getByRole("link", { name: "Console" }).click();
    const command: string = (await (await viewer).json()).synod;
    await cluster.pause("n1");
    const line = `${shellLine(SYNOD)} ${command.slice(command.indexOf("--endpoint"))} kv put a b`;
    expect((await promisify(exec)(line)).stdout).toMatch(/\d/);
  });
});
