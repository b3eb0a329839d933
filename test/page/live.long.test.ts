import type { Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { LocalCluster } from "../../src/cli/dev/local-cluster.ts";
import { serveManager } from "../../src/cli/dev/manager-api.ts";
import { Scratch } from "../cli/dev/harness.ts";
import { axeFindings, HAS_BROWSER, setHidden, stopClock, unreadableLabels, useBrowser } from "./browser.ts";
import { SYNOD } from "../process/separate-members.ts";

const scratch = new Scratch();
afterAll(() => scratch.clean());

async function startCluster(): Promise<LocalCluster> {
  const cluster = new LocalCluster({ folder: scratch.folder(), nodes: 3, entry: [...SYNOD, "node"] });
  scratch.onClean(() => cluster.shutdown());
  await cluster.open();
  const close = await serveManager(cluster);
  scratch.onClean(close);
  await cluster.startAll();
  return cluster;
}

/** Waits until a write that starts after this call is acknowledged. */
async function nextAcknowledgedWrite(page: Page): Promise<void> {
  for (;;) {
    const response = await (await page.waitForRequest("**/live/writes")).response();
    if (response?.ok() === true) return;
  }
}

function talkOf(cluster: LocalCluster, slide: number): string {
  return `${cluster.managerLink?.replace("/?", "/talk?")}#/${slide}`;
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
    const leader = (await page.locator(".nodes .leader b").first().textContent()) ?? "";
    const card = page.locator(".nodes li").filter({ has: page.locator("b", { hasText: leader }) });
    // No write may fail because its leader died.
    page.on("response", (response) => {
      if (!response.ok()) errors.push(`${response.url()} failed with ${response.status()}`);
    });
    await page.getByRole("button", { name: "Write ten times a second" }).click();
    await nextAcknowledgedWrite(page);

    await card.getByRole("button", { name: "kill" }).click();
    await card.getByText("killed").waitFor();
    await page.locator(".events", { hasText: "serves requests" }).waitFor();
    await page
      .locator(".lanes text", { hasText: /promise \d+\.n\d/ })
      .first()
      .waitFor();
    await nextAcknowledgedWrite(page);
    await page.getByRole("button", { name: "Stop writing" }).click();
    expect(await page.locator("rect.failed").count(), "no write was lost with its leader").toBe(0);
    expect(await page.locator(".strip b").textContent()).toMatch(/\d+ ms/);
    expect(await unreadableLabels(page)).toEqual([]);
    expect(await axeFindings(page)).toEqual([]);

    await card.getByRole("button", { name: "start" }).click();
    await card.getByText("follower").waitFor();
    expect(errors).toEqual([]);
  });

  it("sends no writes while hidden, and only one while the cluster is stuck", async () => {
    const { page } = await open(cluster.managerLink ?? "", { width: 360, height: 740 });
    await stopClock(page);
    await page.evaluate("window.sent = 0; window.fetch = () => new Promise(() => window.sent++); undefined");
    await page.getByRole("button", { name: "Write ten times a second" }).press("Enter");
    for (const [isHidden, sent] of [
      [true, 0],
      [false, 1],
    ] as const) {
      await setHidden(page, isHidden);
      await page.clock.runFor(1_000);
      expect(await page.evaluate("window.sent")).toBe(sent);
    }
  });

  it("shows the talk, whose demos move in all windows at once", async () => {
    const { page: presenter, errors } = await open(talkOf(cluster, 3), { width: 1280, height: 800 });
    const wall = await presenter.context().newPage();
    await wall.goto(talkOf(cluster, 3));
    expect(wall.url(), "the link was opened a second time").not.toContain("token");
    const slide = "section.present synod-lesson";
    await wall.locator(slide).getByText("Step 1 of").waitFor();
    await presenter.locator(slide).getByRole("button", { name: "Step ▶" }).click();
    await wall.locator(slide).getByText("Step 2 of").waitFor();
    expect(errors).toEqual([]);
  });

  it("has notes for each slide in the presenter's window, which leaves the cluster enough connections", async () => {
    const { page: wall, errors } = await open(talkOf(cluster, 0), { width: 1280, height: 800 });
    const slide = wall.locator("section.present");
    await slide.getByRole("button", { name: "Write ten times a second" }).waitFor();
    const [presenter] = await Promise.all([wall.context().waitForEvent("page"), wall.keyboard.press("s")]);
    const notes = presenter.locator(".speaker-controls-notes");
    await notes.getByText("Ends at 0:02.").waitFor();

    await slide.getByRole("button", { name: "Write ten times a second" }).click();
    await slide.locator("rect.done").first().waitFor();
    await slide.getByText("Four machines keep working").waitFor();
    const question = await slide.getByText("Four machines keep working").boundingBox();
    expect(question?.y, "the room sees the question").toBeLessThan(780);

    for (const end of ["0:05", "0:08", "0:12", "0:16"]) {
      await wall.keyboard.press("ArrowRight");
      await notes.getByText(`Ends at ${end}.`).waitFor();
    }
    expect(errors).toEqual([]);
  });

  it("is served by each member too, where it explains and cannot do anything", async () => {
    const [member] = cluster.list();
    const { page, errors } = await open(`${member?.url}/`, { width: 360, height: 740 });
    await page.getByRole("heading", { name: "Who may speak?" }).waitFor();
    expect(await page.locator("option", { hasText: "live cluster" }).count()).toBe(0);
    expect(errors).toEqual([]);
  });

  it("shows what the member that serves it sees", async () => {
    const { page, errors } = await open(`${cluster.list()[0]?.url}/`, { width: 360, height: 740 });
    await page.selectOption("select", { label: "What n1 sees" });
    const card = page.locator(".nodes li", { hasText: "n2" });
    await card.getByText("connected", { exact: true }).waitFor();
    await cluster.kill("n2");
    await card.getByText("not connected").waitFor();
    expect(await page.getByRole("button").count()).toBe(0);
    expect(await axeFindings(page)).toEqual([]);
    await cluster.kill("n1");
    await page.getByText("n1 is not responding").waitFor();
    expect(errors).toEqual([]);
  });
});
