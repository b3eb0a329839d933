import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { preview } from "vite";
import { beforeAll, describe, expect, it } from "vitest";
import { ROOT, run } from "../../../tools/programs.ts";
import { axeFindings, HAS_BROWSER, useBrowser } from "../../page/browser.ts";

const DIST = join(ROOT, "site/dist");
const PUBLIC = "https://docs.example/some/path/";
const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 360, height: 740 };
/** The build downloads the generator first. This limit only catches a hang. */
const BUILD_HANGS_MS = 15 * 60_000;

/** The built pages by their file, without the lessons and the slides. */
const pages = new Map<string, string>();
let site: string;

beforeAll(async () => {
  // Vitest's variables would make this a development build, which has no search.
  const own = Object.entries(process.env).filter(([name]) => !/^(BASE_URL|DEV|PROD|MODE|SSR|VITEST)$/.test(name));
  const env = { ...Object.fromEntries(own), SYNOD_SITE_URL: PUBLIC, SYNOD_REPOSITORY_URL: "" };
  await run("npm", ["run", "site"], { cwd: ROOT, env });
  for (const file of globSync("**/index.html", { cwd: DIST, exclude: ["learn", "slides"] }))
    pages.set(file, readFileSync(join(DIST, file), "utf8"));
  const server = await preview({
    configFile: false,
    appType: "mpa",
    base: new URL(PUBLIC).pathname,
    build: { outDir: DIST },
    preview: { host: "127.0.0.1", port: 0 },
  });
  site = server.resolvedUrls?.local[0] ?? "";
  return () => server.close();
}, BUILD_HANGS_MS);

function isBroken({ origin, pathname, hash }: URL): boolean {
  if (origin !== new URL(PUBLIC).origin) return false;
  const file = (origin + pathname).replace(/\/$/, "/index.html").replace(PUBLIC, "");
  if (!existsSync(join(DIST, file))) return true;
  return hash !== "" && pages.get(file)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`) === false;
}

it("every link, anchor and picture exists below the base path", () => {
  const links = [...pages].flatMap(([file, html]) =>
    [...html.matchAll(/<\w[^<>]* (?:href|src|srcset)="([^"]*)"/g)].map(([, link = ""]) => ({ file, link })),
  );
  expect(links.length).toBeGreaterThan(1000);
  expect(links.filter(({ file, link }) => isBroken(new URL(link, PUBLIC + file)))).toEqual([]);
});

describe.runIf(HAS_BROWSER)("the site in a browser (needs Chromium)", () => {
  const open = useBrowser();

  it("finds a metric without asking another host, and opens its page", async () => {
    const { page, errors } = await open(site, DESKTOP);
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByPlaceholder("Search").fill("synod_leased_keys");
    await page.getByRole("dialog").getByRole("link", { name: "Metrics", exact: true }).click();
    await page.waitForURL(`${site}reference/metrics/`);
    expect(errors).toEqual([]);
  });

  it("finds the lesson that explains a term, and leads back from it", async () => {
    const { page } = await open(site, PHONE);
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByPlaceholder("Search").fill("adopt");
    await page.getByRole("dialog").getByRole("link", { name: "The witness" }).click();
    await page.getByRole("main").getByRole("link", { name: "The witness", exact: true }).click();
    await page.getByRole("link", { name: "Docs", exact: true }).click();
    await page.waitForURL(site);
  });

  it("draws every diagram", async () => {
    const files = [...pages].filter(([, html]) => html.includes("data-diagram="));
    expect(files).not.toEqual([]);
    for (const [file] of files) {
      const { page, errors } = await open(site + file, DESKTOP);
      await expect
        .poll(async () => errors.length > 0 || (await page.locator("[data-diagram]:empty").count()) === 0)
        .toBe(true);
      expect(errors, file).toEqual([]);
    }
  });

  it("opens a lesson and the slides", async () => {
    const { page, errors } = await open(`${site}tutorials/lessons/`, DESKTOP);
    const lesson = page.locator("main h3 a").first();
    const name = await lesson.innerText();
    await lesson.click();
    await page.getByRole("heading", { name }).waitFor();
    await page.goBack();
    await page.getByRole("link", { name: "the slides" }).click();
    await page.waitForSelector(".reveal.ready");
    expect(errors).toEqual([]);
  });

  it.each(["", "tutorials/first-cluster/"])("/%s fits a phone, and is legible in both themes", async (path) => {
    const { page } = await open(site + path, PHONE);
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      await page.waitForSelector(`html[data-theme=${colorScheme}]`);
      expect((await axeFindings(page)).filter((finding) => finding.startsWith("color-contrast"))).toEqual([]);
    }
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(PHONE.width);
  });
});
