import { execFile } from "node:child_process";
import { EventEmitter } from "node:events";
import { promisify } from "node:util";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { requestTo } from "../../src/console/server/link-token.ts";
import { serveLive } from "../../src/local/dev/live-server.ts";
import { LocalCluster } from "../../src/local/local-cluster.ts";
import { serveManager } from "../../src/local/dev/manager-api.ts";
import { showKey } from "../../src/base/text/byte-text.ts";
import { SynodClient } from "../../src/index.ts";
import { setDefaultCredentials } from "../../src/security/credentials/credentials.ts";
import { Scratch } from "../harness/program.ts";
import { axeFindings, HAS_BROWSER, useBrowser } from "../page/browser.ts";
import { SYNOD } from "../harness/process/separate-members.ts";
import { ca, FILES, secret, SecureCluster } from "../security/access/secure-cluster.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { ROOT } from "../harness/paths.ts";
import { fill } from "./fill.ts";
import { bytes, HOSTILE_KEYS } from "./hostile.ts";
import { holdRecipes } from "./recipes.ts";

const WIDE = { width: 1280, height: 900 };
const HOUR_MS = 3_600_000;
const run = promisify(execFile);
const link = (page: Page, name: string) => page.getByRole("link", { name, exact: true });
const group = (page: Page, name: string | RegExp) => page.getByRole("group", { name, exact: true });
const go = (page: Page, address: string) => page.goto(new URL(`#/${address}`, page.url()).href);
const shows = (page: Page, text: string | RegExp) => expect.poll(() => page.locator("main").innerText()).toMatch(text);

/** Checks a wide light window and a narrow dark one. */
async function expectAccessible(page: Page): Promise<void> {
  for (const [width, colorScheme] of [
    [360, "dark"],
    [WIDE.width, "light"],
  ] as const) {
    await page.setViewportSize({ ...WIDE, width });
    await page.emulateMedia({ colorScheme });
    expect(await axeFindings(page)).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
  }
}

describe.skipIf(!HAS_BROWSER)("the console", () => {
  const open = useBrowser();
  beforeAll(async () => void (await run(process.execPath, ["tools/web/console.ts"], { cwd: ROOT })));

  describe("of a local cluster", () => {
    const scratch = new Scratch();
    let cluster: LocalCluster;
    let client: SynodClient;
    afterAll(() => scratch.clean());
    beforeAll(async () => {
      cluster = new LocalCluster({ directory: scratch.directory(), nodes: 3, entry: [...SYNOD, "node"] });
      scratch.onClean(() => cluster.shutdown());
      await cluster.open();
      scratch.onClean(await serveManager(cluster));
      await cluster.startAll();
      client = new SynodClient({ endpoints: cluster.list().map(({ url }) => url), timeoutMs: HOUR_MS });
      scratch.onClean(() => client.close());
    });

    it("follows a key through changes, a reload, a compaction and its deletion", async () => {
      const { page, errors } = await open(cluster.consoleLink, WIDE);
      expect(page.url()).not.toContain("token");
      await link(page, "Keys").click();
      await shows(page, "There are no keys here.");
      await client.put("shop/config", '{"seats":1}');
      await page.getByRole("button", { name: "shop/" }).press("Enter");
      await link(page, "config").press("Enter");
      await shows(page, '"seats": 1');
      const { revision } = await client.put("shop/config", '{"seats":2}');
      await link(page, "Diff with version 1").click();
      await page.reload();
      await shows(page, /-\s+"seats": 1\s+\+\s+"seats": 2/);
      await expectAccessible(page);
      expect(await page.locator("mark").allInnerTexts()).toEqual(["1", "2"]);
      await shows(page, /written at revision \d+ · 20\S+Z by anonymous/);
      await page.goBack();
      await link(page, "Hex").click();
      await page.getByRole("link", { name: /^Version 1/ }).click();
      await shows(page, "3a 31 7d");
      await client.compact(revision);
      await shows(page, /Revision \d+ was compacted.*Earlier versions were compacted/s);
      await client.delete("shop/config");
      await go(page, "keys?key=shop/config");
      await shows(page, /There are no keys here.*This key was deleted at revision \d+: 20\S+Z by anonymous/s);
      await page.getByRole("spinbutton").fill(String(revision));
      await page.keyboard.press("Enter");
      await shows(page, '"seats": 2');
      expect(errors).toEqual([]);
    });

    it("keeps working when another site opens it with a wrong token, or sets huge cookies", async () => {
      const { page } = await open(cluster.consoleLink, WIDE);
      await shows(page, "Round trips");
      const [hostile, second] = [await page.context().newPage(), await page.context().newPage()];
      await hostile.goto(`${cluster.consoleLink}wrong`);
      await shows(hostile, "Open the full link");
      await second.goto(page.url());
      await shows(second, "Round trips");
      await hostile.evaluate(() =>
        [..."abcdefghijklmnopqrstuvwxyz"].map((name) => (document.cookie = `${name}=${"x".repeat(4_000)}`)),
      );
      await go(page, "leases");
      await shows(page, /\d+ leases?/);
    });

    it("scrolls and searches a long folder, and draws only the rows in view", async () => {
      await fill(client, 500, (number) => `flat/${number}`);
      const { page } = await open(cluster.consoleLink, WIDE);
      await go(page, "keys?prefix=flat/");
      const scrollDown = () =>
        group(page, "Keys").evaluate((list) => {
          list.scrollTo(0, list.scrollHeight);
          return list.textContent;
        });
      await expect.poll(scrollDown).toContain("000499");
      expect(await page.locator(".row").count()).toBeLessThan(40);
      await client.put("flat/000498-new", "");
      await shows(page, "000498-new");
      await page.getByRole("searchbox").fill("flat/00012");
      await shows(page, /000129\s+10 keys/);
    });

    it("shows hostile keys and values as text, under a policy that would stop them anyway", async () => {
      for (const key of HOSTILE_KEYS) await client.bytes().put(bytes(key), bytes(key));
      await client.put("deep", "[".repeat(2 ** 19) + "]".repeat(2 ** 19));
      const { page, errors } = await open(cluster.consoleLink, WIDE);
      await go(page, "keys?key=deep");
      await shows(page, "This format stops after 100,000 lines.");
      for (const key of HOSTILE_KEYS) {
        await link(page, showKey(key)).click();
        await expect.poll(() => page.locator("h2").textContent()).toBe(showKey(key));
        await link(page, "Text").click();
        await shows(page, ` ${key.length} B`);
        expect(await page.locator("main").textContent()).not.toMatch(/\p{C}/u);
        expect(await page.locator("main :is(img, script)").count()).toBe(0);
      }
      expect(errors).toEqual([]);
      await expect(page.evaluate("document.body.innerHTML = '<b>'")).rejects.toThrow("TrustedHTML");
      await expect(page.evaluate("fetch('/nodes')")).rejects.toThrow("Failed to fetch");
    });

    it("shows a lock with its lease, watches and usage, and a command that frees it", async () => {
      vi.stubEnv("npm_command", "exec");
      onTestFinished(() => void vi.unstubAllEnvs());
      const anna = await holdLock(client, "jobs/mail", { value: "anna", ttlMs: HOUR_MS });
      const ben = holdLock(client, "jobs/mail", { value: "ben", ttlMs: HOUR_MS });
      const { page, errors } = await open(cluster.consoleLink, WIDE);
      await link(page, "Locks").click();
      await shows(
        page,
        new RegExp(
          `1 waiter.*holds\\s+anna\\s+anonymous\\s+20\\S+Z \\(.*? ago\\)\\s+${anna.token}\\s+[\\d.]+ (min|h).*waits\\s+ben`,
          "s",
        ),
      );
      await expectAccessible(page);
      const command = await group(page, /^Free it/)
        .locator("code")
        .innerText();
      await page.locator("td code").first().click();
      await shows(page, /You see 1 key.*jobs\/mail\//s);
      await expectAccessible(page);
      await link(page, "Watches").click();
      await shows(page, /address:127.0.0.1\s+key jobs\/mail/);
      await expectAccessible(page);
      const reading = setInterval(() => void client.get("a").catch(() => {}), 200);
      onTestFinished(() => clearInterval(reading));
      await link(page, "Usage").click();
      await shows(page, /jobs\/\s+2\s+\d+ B.*address:127.0.0.1\s+[1-9]/s);
      await expectAccessible(page);
      expect(command).not.toContain("npx");
      await run("sh", ["-c", command], { cwd: scratch.directory() });
      await link(page, "Locks").click();
      await shows(page, /0 waiters.*holds\s+ben/s);
      await expect(anna.release()).rejects.toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
      await (await ben).release();
      expect(errors).toEqual([]);
    });

    it("compares any two versions, and shows where a long line differs", async () => {
      const revisions = [];
      for (const end of ["one", "two", "six"])
        revisions.push((await client.put("long", "x".repeat(5_000) + end)).revision);
      const { page, errors } = await open(cluster.consoleLink, WIDE);
      await go(page, "keys?key=long");
      await page.getByLabel("Compare with revision").fill(String(revisions[0]));
      await page.keyboard.press("Tab");
      await shows(page, /-…x{30}one\s+\+…x{30}six/);
      expect(await page.locator("mark").allInnerTexts()).toEqual(["one", "six"]);
      expect(errors).toEqual([]);
    });

    it("shows all holders and the waiters of a large semaphore, and how to free a place", async () => {
      for (let id = 101; id <= 115; id++) {
        await client.grantLease({ id: `${id}`, ttlMs: 600_000 });
        await client.put(`pool/~synod-limit/12/${id}`, `job-${id}`, { lease: `${id}` });
      }
      const { page, errors } = await open(cluster.consoleLink, WIDE);
      await go(page, "locks?prefix=pool");
      await shows(page, /12 of 12 taken 3 waiters.*(waits\s+job-11[345]\s+anonymous\s+20\S+Z \(.*? ago\).*){3}/s);
      await page.getByRole("button", { name: "Free" }).last().click();
      await shows(page, "lease revoke 112");
      await expectAccessible(page);
      expect(errors).toEqual([]);
    });

    it("shows a semaphore, several locks, and 256 partitions by their workers", async () => {
      await holdRecipes(client, 256, 4);
      const { page, errors } = await open(cluster.consoleLink, WIDE);
      await link(page, "Locks").click();
      await shows(page, /holds with work\/b.*semaphore: 2 of 2 taken 1 waiter/s);
      await shows(page, /256 partitions 4 workers(.*worker-\d\s+64\s){4}/s);
      await expectAccessible(page);
      expect(errors).toEqual([]);
    });

    it("tells the truth while one member after the other dies, and recovers", async () => {
      await client.put("last", "words");
      const { page, errors } = await open(cluster.consoleLink, WIDE);
      await shows(page, /Ready: 3 of 3.*Lag\s+0 slots.*Round trips.*\d m?s/s);
      const killLeader = async (): Promise<string> => {
        const name = (await page.locator(".leads:has(.good) h2").innerText()).slice(0, 2);
        await cluster.kill(name);
        return name;
      };
      const first = await killLeader();
      await shows(
        page,
        new RegExp(
          `(?!${first})n\\d leads. Ready: 2 of 3.*${first}\\s+killed.*down.*Why\\s+(?!${first})n\\d.*${first}`,
          "s",
        ),
      );
      await expectAccessible(page);
      const second = await killLeader();
      await shows(page, /They accept no writes.*not ready/s);
      await go(page, "watches");
      await shows(page, `This leaves out ${[first, second].sort().join(", ")}`);
      await go(page, "keys?key=last");
      await shows(page, /No quorum confirmed this.*words/s);
      for (const { name } of cluster.reachable()) await cluster.kill(name);
      await shows(page, "What you see is out of date.");
      await Promise.all([first, second].map((name) => cluster.start(name)));
      await expect.poll(() => page.getByRole("alert").count()).toBe(0);
      expect(errors).toEqual([]);
    });
  });

  it("shows a viewer of one prefix its keys and locks, and nothing about other keys", async () => {
    const cluster = await SecureCluster.create(FILES);
    onTestFinished(() => cluster.members.remove());
    await cluster.start(["a"]);
    await cluster.bootstrap();
    const owner = cluster.client(secret("all"));
    for (const id of ["abc", "5ec2e7"]) {
      await owner.grantLease({ id, ttlMs: HOUR_MS });
      await owner.put(`hidden/${id}`, "hidden", { lease: id });
    }
    await owner.put("locks/door/abc", "anna", { lease: "abc" });
    await owner.watch("hidden/").begun;
    await cluster.client(secret("reader")).watch("locks/mine").begun;
    setDefaultCredentials({ ca: ca.cert, token: secret("reader") });
    onTestFinished(() => setDefaultCredentials(undefined));
    const list = () => [{ name: "a", url: cluster.url, pid: null, state: "running" } as const];
    const server = await serveLive(Object.assign(new EventEmitter(), { list, reachable: list }), {
      cluster: "secure",
      command: () => "synod",
      isPlayground: false,
      actionsOf: () => [],
      addRoutes: () => {},
    });
    onTestFinished(() => server.close());

    const { page, errors } = await open(server.consoleLink, WIDE);
    for (const [address, text] of Object.entries({
      members: /a leads.*no leader since it started/s,
      locks: /holds\s+anna/,
      "leases?id=abc": /1 lease.*You see 1 key/s,
      watches: /token:reader\s+prefix locks\/mine/,
      usage: /locks\/\s+1\s.*needs permission to read all keys/s,
      "keys?key=locks/door/abc": /door\/\s+1\s+abc\s+1 key.*anna/s,
    })) {
      await go(page, address);
      await shows(page, text);
    }
    const ask = (path: string): Promise<Response> => {
      const { url, headers } = requestTo(server.consoleLink, `/console/api/${path}`);
      return fetch(url, { headers });
    };
    for (const path of [
      "level",
      "level?prefix=h",
      "locks",
      "leases",
      "lease?id=abc",
      "lease?id=5ec2e7",
      "watches",
      "space",
    ]) {
      const response = await ask(path);
      expect(response.status, path).toBe(200);
      // The viewer may see who wrote a key that it can read.
      expect((await response.text()).replace('"author":"token:all"', ""), path).not.toMatch(/hidden|5ec2e7|token:all/);
    }
    for (const path of ["load", "value?key=hidden/abc", "history?key=hidden/abc"])
      expect((await ask(path)).status, path).toBe(403);

    await cluster.setAccess({ rules: [{ token: "all", may: "write" }] });
    await shows(page, /^(?!.*anna).*token:reader may not/s);
    expect(errors).toEqual([]);
  });
});
