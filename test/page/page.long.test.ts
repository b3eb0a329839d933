import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { deflateRawSync, gzipSync } from "node:zlib";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Lesson, lessonOf } from "../../src/page/words/lesson.ts";
import { missionOf } from "../../src/page/words/mission.ts";
import { movesIn } from "../../src/page/runner/moves.ts";
import { LESSON, lineOf, ONE_SCREEN, STEPS } from "../../src/page/one-screen/lesson.ts";
import { LINES } from "../paxos-made-simple/source.ts";
import { record } from "../../src/page/runner/recording.ts";
import { axeFindings, HAS_BROWSER, isInView, setHidden, stopClock, useBrowser } from "./browser.ts";
import { layoutFaults } from "./layout.ts";
import { outOfSight, tapMove } from "./taps.ts";
import { scriptsIn } from "./scripts.ts";
import { serve } from "../support/serve.ts";

const PHONE = { width: 360, height: 740 };
const SMALL_PHONE = { width: 360, height: 640 };
const LAPTOP = { width: 1280, height: 900 };
const MAX_COMPRESSED_BYTES = 200_000;

const directory = mkdtempSync(join(tmpdir(), "synod-page-"));
const file = join(directory, "page.html");
const LAST = `lessons/${ONE_SCREEN}`;
const lessons = [...scriptsIn("docs/lessons").map(([name]) => `lessons/${name}`), LAST];

beforeAll(() => void execFileSync(process.execPath, [join(import.meta.dirname, "../../tools/web/page.ts"), directory]));
afterAll(() => rmSync(directory, { recursive: true }));

const FIRST = "lessons/01-the-last-seat";
const THIRD = "lessons/03-the-point-of-no-return";

const EMPTY_ENTRY = "a leader's empty entry, which sells nothing";

/** The row "chosen" at the win of each mission, and the sentence that explains it. */
const WINS = [
  { chosen: "barrier | Anna and Ben | – | –", cause: "Slot 2 chose both Anna and Ben." },
  { chosen: "barrier | barrier | Anna, read as free | –", cause: "The read missed a chosen value." },
  { chosen: "barrier | Anna and barrier | Ben | –", cause: `Slot 2 chose both Anna and ${EMPTY_ENTRY}.` },
  { chosen: "barrier | barrier and Anna | Ben | –", cause: `Slot 2 chose both Anna and ${EMPTY_ENTRY}.` },
  { chosen: "barrier | barrier and Ben | Anna | barrier", cause: `Slot 2 chose both Ben and ${EMPTY_ENTRY}.` },
  { chosen: "barrier | Anna and Ben | – | –", cause: "Slot 2 chose both Anna and Ben." },
  { chosen: "barrier and Ben | Anna | barrier | barrier", cause: `Slot 2 chose both Ben and ${EMPTY_ENTRY}.` },
];

function linkTo(path: string): string {
  return `${pathToFileURL(file).href}#/${path}`;
}

function linkToScript(mission: string, script: string): string {
  return linkTo(`missions/${mission}?script=${deflateRawSync(script).toString("base64url")}`);
}

/** Every passage of a lesson, and the explanation of each right answer. */
function textsOf({ parts }: Lesson): string[] {
  return parts
    .flatMap((part) =>
      part.type === "passage" ? [part.text] : part.choices.filter(({ isRight }) => isRight).map(({ why }) => why),
    )
    .map((text) => text.replaceAll("**", ""));
}

/** Clicks these buttons in turn. */
async function click(page: Page, ...names: (string | RegExp)[]): Promise<void> {
  for (const name of names) await page.getByRole("button", { name, exact: true }).click();
}

/** Presses Share, and returns the URL of the saved file. */
async function shareAsFile(page: Page, name: string): Promise<string> {
  const [saved] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Share", exact: true }).click(),
  ]);
  await saved.saveAs(join(directory, name));
  return pathToFileURL(join(directory, name)).href;
}

/** Tabs to the first answer, as a keyboard user would, and selects the one with this text. */
async function answerByKeyboard(page: Page, answer: string): Promise<void> {
  for (let tabs = 0; tabs < 30; tabs++) {
    await page.keyboard.press("Tab");
    const focused = await page.evaluate(() => document.activeElement?.textContent ?? "");
    if (focused.startsWith(answer)) return page.keyboard.press("Enter");
  }
  throw new Error(`the answer "${answer}" cannot be reached with the keyboard`);
}

/** Plays a whole lesson by keyboard, and checks that all its text is shown. Returns the number of questions. */
async function playByKeyboard(page: Page, name: string): Promise<number> {
  const script = scriptsIn("docs/lessons").find(([known]) => `lessons/${known}` === name)?.[1] ?? "";
  const lesson = name === LAST ? LESSON : lessonOf(record(script));
  const choices = lesson.parts.flatMap((part) => (part.type === "question" ? part.choices : []));
  const right = choices.filter(({ isRight }) => isRight).map(({ text }) => text);
  let answered = 0;
  let unread = textsOf(lesson);
  for (let steps = 0; steps < 400; steps++) {
    const shown = await page.evaluate(() => document.getElementById("app")?.textContent ?? "");
    unread = unread.filter((text) => !shown.includes(text));
    expect(await layoutFaults(page)).toEqual([]);
    if (/Next lesson|Try a mission/.test(shown)) {
      expect(unread).toEqual([]);
      expect(shown).toContain(lesson.paper.replaceAll("_", ""));
      expect(await isInView(page, ".paper p", "bottom"), "the term of the paper").toBe(true);
      return answered;
    }
    if (shown.includes("Answer to continue")) {
      await answerByKeyboard(page, right[answered] as string);
      answered += 1;
    }
    await page.keyboard.press("ArrowRight");
  }
  throw new Error(`the lesson ${name} does not end`);
}

it("the page is one small file", () => {
  expect(statSync(file).size).toBeGreaterThan(0);
  expect(gzipSync(readFileSync(file)).length).toBeLessThan(MAX_COMPRESSED_BYTES);
});

describe.skipIf(!HAS_BROWSER)("in a browser", () => {
  const open = useBrowser();

  // Room is scarce on a phone, so every lesson runs there.
  it.each(
    lessons.flatMap((name, index) =>
      (index % 3 === 0 ? [PHONE, LAPTOP] : [PHONE]).map((screen) => ({ name, screen, width: screen.width })),
    ),
  )("the lesson $name can be finished with the keyboard at $width px", async ({ name, screen }) => {
    const { page, errors } = await open(linkTo(name), screen);
    expect(await playByKeyboard(page, name)).toBeGreaterThan(0);
    if (name !== LAST) await page.getByRole("button", { name: "Lanes" }).press("Enter");
    expect(await layoutFaults(page)).toEqual([]);
    expect(errors).toEqual([]);
  });

  it("a phone shows the marked line, the ring and the question together, and leads on to src/paxos", async () => {
    const { page } = await open(linkTo(LAST), PHONE);
    const marked = ".listing [aria-current]";
    for (const step of STEPS) {
      await page.keyboard.press("ArrowRight");
      expect(await page.locator(marked).textContent()).toBe(LINES[lineOf(LINES, step)]?.trim());
      for (const part of [marked, ".ring", ".lesson"])
        expect(await isInView(page, part, "bottom"), `${part}: ${step.comment}`).toBe(true);
      if ((await page.locator(".question.open").count()) > 0) await page.getByText("Show me").press("Enter");
    }
    await page.keyboard.press("ArrowRight");
    await page.getByRole("link", { name: "what Multi-Paxos adds" }).click();
    await page.getByRole("heading", { name: "One phase 1 for all slots" }).waitFor();
    expect([...(await layoutFaults(page)), ...(await axeFindings(page))]).toEqual([]);
  });

  it("a phone puts a comment that does not fit above its line, where readers expect it", async () => {
    const { page } = await open(linkTo(LAST), PHONE);
    const line = page.locator(".listing code", { hasText: "P1a" });
    const [comment, code] = await Promise.all(["i", "b"].map((tag) => line.locator(tag).first().boundingBox()));
    expect(comment?.y).toBeLessThan(code?.y ?? 0);
  });

  it("a small phone hides no answer behind the picture", async () => {
    const { page } = await open(linkTo("lessons/10-two-witnesses-disagree"), SMALL_PHONE);
    while ((await page.locator(".question.open").count()) === 0) await page.keyboard.press("ArrowRight");
    expect(await isInView(page, ".question.open .plain", "bottom")).toBe(true);
  });

  it.each([THIRD, "lessons/10-two-witnesses-disagree"])(
    "a phone shows the picture and the new text of %s together",
    async (name) => {
      const { page } = await open(linkTo(name), PHONE);
      const text = (): Promise<string | null> => page.locator(".lesson").textContent();
      while ((await page.getByRole("link", { name: "Next lesson" }).count()) === 0) {
        const before = await text();
        if ((await page.locator(".question.open").count()) > 0) await page.getByText("Show me").click();
        else await page.keyboard.press("ArrowRight");
        expect(await isInView(page, ".ring", "top"), "the members").toBe(true);
        expect(await isInView(page, ".picture", "bottom"), "the people").toBe(true);
        if ((await text()) !== before) expect(await isInView(page, ".lesson > :visible", "top"), "the text").toBe(true);
      }
    },
  );

  it.each([
    ["light", PHONE],
    ["dark", LAPTOP],
  ] as const)("every kind of screen is readable and accessible: %s, %o", async (colorScheme, screen) => {
    for (const path of [
      "",
      "learn",
      `${THIRD}?a=1.0&at=999`,
      `${LAST}?at=4`,
      "missions/6-a-letter-from-the-past",
      "scenarios/basic-election?at=9",
    ]) {
      const { page, errors } = await open(linkTo(path), screen);
      await page.emulateMedia({ colorScheme });
      await page.evaluate(() => document.querySelectorAll("details").forEach((details) => (details.open = true)));
      expect([...(await layoutFaults(page)), ...(await axeFindings(page)), ...errors], path).toEqual([]);
      await page.close();
    }
  });

  it("the first screen rests while hidden, survives two kills, waits after a third, and recovers", async () => {
    const { page, errors } = await open(linkTo("learn"), PHONE);
    await stopClock(page);
    await page.getByRole("link", { name: "synod", exact: true }).press("Enter");
    await page.locator(".crown ~ text", { hasText: "n1" }).waitFor();
    expect(await isInView(page, ".main", "bottom")).toBe(true);
    await setHidden(page, true);
    await page.clock.runFor(5_000);
    expect(await page.locator(".count").textContent()).toBe("1");
    await setHidden(page, false);
    await page.getByRole("button", { name: "Kill the leader" }).focus();
    for (const sentence of [
      /^n1 died, n\d took over within \d+\sms/,
      /nothing was lost/,
      /waits/,
      /nothing was lost/,
    ]) {
      await page.keyboard.press("Enter");
      await page.clock.runFor(12_000);
      expect(await page.getByRole("status").textContent()).toMatch(sentence);
      expect(await layoutFaults(page)).toEqual([]);
    }
    expect(await page.evaluate("document.getAnimations().length"), "with reduced motion").toBe(0);
    expect(errors).toEqual([]);
  });

  it.each([
    ["works", 1],
    ["throws", 0],
  ])("reload keeps the step, and Back shows the progress, if storage %s", async (storage, kept) => {
    const { page, errors } = await open(linkTo("learn"), LAPTOP);
    if (storage === "throws")
      await page.addInitScript("Object.defineProperty(window, 'localStorage', { get() { throw new Error('No.'); } })");
    await page.reload();
    await page.getByRole("link", { name: "Start with lesson 1" }).click();
    await page.locator("h1:focus", { hasText: "The last seat" }).waitFor();
    await playByKeyboard(page, FIRST);
    await page.reload();
    await page.getByRole("link", { name: "Next lesson" }).waitFor();
    await page.goBack();
    await page.getByRole("link", { name: "Go on with lesson 2" }).waitFor();
    await page.reload();
    await page.getByText(`${kept} of ${lessons.length} done`).waitFor();
    expect(errors).toEqual([]);
  });

  it("a step that folds several lost messages draws each", async () => {
    const { page } = await open(linkToScript("6-a-letter-from-the-past", "cluster 5\ncrash 4,5\nelect 1\n"), LAPTOP);
    expect(await page.locator(".trail .cross").count()).toBe(2);
  });

  it("a partition, a crash and a lost message are drawn", async () => {
    const script = "cluster 3\nelect 1\npropose 1 Anna\npartition 1|2,3\ncrash 3\ndeliver accept 1>2\n";
    const { page } = await open(linkToScript("6-a-letter-from-the-past", script), LAPTOP);
    const counts = [".crack", ".dead", ".trail .cross"].map((part) => page.locator(`.ring ${part}`).count());
    expect(await Promise.all(counts)).toEqual([2, 1, 1]);
  });

  it.each(scriptsIn("docs/missions").map(([name, text], index) => ({ name, ...missionOf(text), ...WINS[index] })))(
    "taps alone win the mission $name on a small phone, and the rule stops them",
    async ({ name, start, solution, chosen, cause }) => {
      const { page, errors } = await open(linkTo(`missions/${name}`), SMALL_PHONE);
      await page.getByRole("button", { name: "Hint" }).tap();
      for (const move of movesIn(solution.slice(start.length))) await tapMove(page, move);
      expect(await page.locator(".script pre").textContent()).toBe(solution);
      expect(await page.locator(".won").textContent()).toContain(cause);
      expect((await page.locator("tr.chosen td").allTextContents()).join(" | ")).toBe(chosen);
      expect([...(await outOfSight(page)), ...(await layoutFaults(page))]).toEqual([]);
      await page.getByRole("checkbox").tap();
      await page.getByText("cheat nobody").waitFor();
      expect(await page.locator(".failure, .broken").count()).toBe(0);
      expect(errors).toEqual([]);
    },
  );

  it("Undo takes back one move, and a won mission leads to the next", async () => {
    const { page } = await open(linkTo("missions/1-half-and-half"), LAPTOP);
    await click(page, "Hint", "Show me", "Undo");
    expect(await page.locator(".person").allTextContents()).toEqual(["Anna at 1: waits", "Ben at 3: waits"]);
    await click(page, "Deliver all");
    await page.getByRole("link", { name: "Next mission" }).click();
    await page.getByRole("heading", { name: "Offer a seat that is sold" }).waitFor();
    await page.getByRole("link", { name: "Lessons" }).click();
    await page.getByRole("heading", { name: "Missions 1 of" }).waitFor();
  });

  it("a double click is one move", async () => {
    const { page } = await open(linkTo("missions/1-half-and-half"), LAPTOP);
    await click(page, "Member 1");
    await page.getByRole("button", { name: "Try to lead" }).dblclick();
    expect(await page.locator(".script pre").textContent()).toMatch(/3,4\ncampaign 1\n$/);
  });

  it("a double click on Hint shows only the hint", async () => {
    const { page } = await open(linkTo("missions/3-pull-the-plug"), LAPTOP);
    await page.getByRole("button", { name: "Hint" }).dblclick();
    expect(await page.locator(".advice, .won").allTextContents()).toEqual([expect.stringContaining("Drop the letter")]);
  });

  it("Undo takes back a move inside a mission's setup", async () => {
    const { page } = await open(linkTo("missions/6-a-letter-from-the-past"), LAPTOP);
    const start = await page.locator(".script pre").textContent();
    await page.getByRole("slider").press("Home");
    await click(page, "Member 2", "Try to lead", "Undo");
    expect(await page.locator(".script pre").textContent()).toBe(start);
  });

  it("a number and Enter make that member's first move, also after another move", async () => {
    const { page } = await open(linkTo("missions/1-half-and-half"), LAPTOP);
    for (const key of ["1", "Enter", "3", "Enter"]) await page.keyboard.press(key);
    expect(await page.locator(".script pre").textContent()).toMatch(/campaign 1\ncampaign 3\n$/);
  });

  it("a link that was cut off says so", async () => {
    const { page } = await open(linkToScript("1-half-and-half", "cluster 4\ncampaign 1\nrun\n").slice(0, -6), PHONE);
    expect(await page.getByRole("alert").textContent()).toContain("cut off");
    expect(await layoutFaults(page)).toEqual([]);
  });

  it("a phone shows the right answer after a wrong one, in every lesson", async () => {
    const { page } = await open(linkTo("learn"), { width: 375, height: 667 });
    const hidden: string[] = [];
    for (const [name, text] of scriptsIn("docs/lessons")) {
      for (const [index, part] of lessonOf(record(text)).parts.entries()) {
        if (part.type !== "question") continue;
        const wrong = part.choices.findIndex(({ isRight }) => !isRight);
        const answers = Array.from({ length: index + 1 }, (_, at) => `a=${at}.${at === index ? wrong : -1}`);
        await page.goto(linkTo(`lessons/${name}?${answers.join("&")}&at=${part.answeredIn - 1}`));
        await page.getByText("Let's see. Press Step.").waitFor();
        await page.keyboard.press("ArrowRight");
        for (const edge of ["top", "bottom"] as const)
          if (!(await isInView(page, ".question:not(.past) .right", edge))) hidden.push(`${name}: ${part.text}`);
      }
    }
    expect(hidden).toEqual([]);
  });

  it("a finger reaches every letter on a full plate", async () => {
    const { page } = await open(
      linkToScript("1-half-and-half", "cluster 4\ncampaign 1,2,3\ncampaign 4\n"),
      SMALL_PHONE,
    );
    const letters = page.getByRole("button", { name: "→" });
    const first = await letters.allTextContents();
    await page.getByRole("button", { name: "6 more" }).tap();
    expect(new Set([...first, ...(await letters.allTextContents())]).size).toBe(12);
    expect(await outOfSight(page)).toEqual([]);
  });

  it("the first screen names Paxos, and leads to it", async () => {
    const { page } = await open(linkTo(""), SMALL_PHONE);
    expect(await page.locator(".pitch").textContent()).toContain("This is Paxos");
    expect(await page.getByRole("link", { name: "Console" }).count()).toBe(0);
    await page.getByRole("link", { name: "Paxos on one screen" }).tap();
    expect(await page.locator("main:not(.cluster) h1").textContent()).toBe("Paxos on one screen");
  });

  it("a double click on the first screen does not undo its own kill", async () => {
    const { page } = await open(linkTo(""), LAPTOP);
    await page.getByText("Pick on another member").click();
    await page.getByRole("button", { name: "kill n3" }).dblclick();
    expect(await page.locator(".owl.dead").allTextContents()).toEqual(["n3"]);
  });

  it("a refused write followed by a successful one does not win a mission", async () => {
    const { page } = await open(linkToScript("3-pull-the-plug", "cluster 3\nelect 1\n"), LAPTOP);
    await click(page, "Member 3", "Book Anna", "Member 1", "Book Anna", "Deliver all");
    expect(await page.locator(".failure").count()).toBe(0);
    expect(await page.locator("tr.chosen td").nth(1).textContent()).toBe("Anna");
  });

  it("a link with a faulty script does not win a mission", async () => {
    const { page } = await open(
      linkToScript("6-a-letter-from-the-past", "#> You win!\ncluster 3\nrestart 1\n"),
      LAPTOP,
    );
    expect(await page.getByRole("alert").textContent()).toContain("The script has an error in line 3");
    expect(await page.locator("main").textContent()).not.toContain("You win");
  });

  it("the keyboard makes moves and keeps its focus, and a held letter waits", async () => {
    const { page, errors } = await open(linkTo("play"), LAPTOP);
    for (const [keys, focused] of [
      ["2 Escape", "2"],
      ["Shift+Tab Space", "Try to lead"],
      ["Enter", "Deliver all"],
      ["Tab Tab Tab Tab", "1→2"],
      ["Enter Tab Tab Tab", "Hold"],
      ["Enter Enter", "Wait 1 s"],
      ["Tab Tab Tab Enter", "Deliver"],
      ["Enter ?", "Deliver all"],
    ] as const) {
      for (const key of keys.split(" ")) await page.keyboard.press(key);
      expect(await page.evaluate("document.activeElement.textContent"), keys).toBe(focused);
    }
    expect(await page.locator(".why").textContent()).toContain("1→2 would you support me?");
    expect(await page.getByText("pick that owl").isVisible()).toBe(true);
    expect(errors).toEqual([]);
  });

  it("Shift and an arrow key move by a whole command", async () => {
    const { page } = await open(
      linkToScript("6-a-letter-from-the-past", "cluster 3\ncampaign 1\nrun\nkill 2\n"),
      LAPTOP,
    );
    for (const [key, text] of [
      ["Shift+ArrowLeft", "Member 3 learns"],
      ["Shift+ArrowLeft", "Member 1 wants to lead"],
      ["Shift+ArrowRight", "Member 3 learns"],
    ] as const) {
      await page.keyboard.press(key);
      expect(await page.locator(".why").textContent()).toContain(text);
    }
  });

  it("a shared lesson opens at the same step, with the same answers", async () => {
    const { page } = await open(linkTo(THIRD), LAPTOP);
    await playByKeyboard(page, THIRD);
    const { page: other } = await open(await shareAsFile(page, "lesson.html"), LAPTOP);
    expect(await other.locator("main").textContent()).toBe(await page.locator("main").textContent());
  });

  it("dragging time past a question does not skip its answer", async () => {
    const { page } = await open(linkTo(FIRST), LAPTOP);
    await page.getByRole("slider").press("End");
    await page.getByRole("button", { name: "Show me" }).click();
    expect(await page.locator(".time").textContent()).toContain("Step 4 of");
  });

  it("playback waits while the tab is hidden", async () => {
    const { page } = await open(linkTo("scenarios/basic-election"), LAPTOP);
    await stopClock(page);
    await page.keyboard.press("p");
    for (const [isHidden, step] of [
      [true, 1],
      [false, 2],
    ] as const) {
      await setHidden(page, isHidden);
      await page.clock.runFor(1_500);
      expect(await page.locator(".time").textContent()).toContain(`Step ${step} of`);
    }
  });

  it("a link works where the page is open already, and a corrupt one opens the overview", async () => {
    const { page } = await open(linkTo(FIRST), LAPTOP);
    await page.evaluate("location.hash = '#/lessons/07-a-duel'");
    await page.getByRole("heading", { name: "A duel" }).waitFor();
    await page.evaluate("location.hash = '#/lessons/constructor?script=%&at=x'");
    await page.getByRole("heading", { name: "How machines agree" }).waitFor();
    expect(await page.getByRole("alert").textContent()).toContain("That address has no page");
  });

  it("a web server that answers every path with the page is no live cluster", async () => {
    const url = await serve((_, response) => response.setHeader("content-type", "text/html").end(readFileSync(file)));
    const { page, errors } = await open(url, LAPTOP);
    await page.getByText("Network and time are simulated").waitFor();
    expect(errors).toEqual([]);
  });

  it("a shared mission keeps its task, and whether its rule holds", async () => {
    const { page } = await open(linkTo("missions/3-pull-the-plug"), LAPTOP);
    await click(page, "Hint", "Show me");
    await page.getByRole("checkbox").check();
    const { page: other } = await open(await shareAsFile(page, "mission.html"), LAPTOP);
    await other.getByText("make the cluster forget her").waitFor();
    expect(await other.getByRole("checkbox").isChecked()).toBe(true);
    expect(await other.locator(".stage").innerHTML()).toBe(await page.locator(".stage").innerHTML());
  });

  it("what somebody shares shows others the same: as a link, or as a file if there is no public address", async () => {
    const { page } = await open(linkTo("play"), LAPTOP);
    await click(page, "Member 1", "Try to lead", /^1→2/, "Deliver", /^1→3/, "Drop", "Deliver all", "Member 1", "Kill");
    const stage = await page.locator(".stage").innerHTML();
    const copy = await shareAsFile(page, "copy.html");

    await page.evaluate(() => {
      const [address] = document.getElementsByName("synod-address");
      address?.setAttribute("content", "https://example.com/");
      navigator.clipboard.writeText = async (text) => document.body.setAttribute("data-copied", text);
    });
    await page.getByRole("button", { name: "Share", exact: true }).click();
    const link = new URL((await page.locator("[data-copied]").getAttribute("data-copied")) ?? "");
    expect(link.href).toMatch(/^https:\/\/example\.com\/#\/play\?script=[\w-]+&at=\d+$/);
    for (const url of [pathToFileURL(file).href + link.hash, copy]) {
      const { page: other } = await open(url, LAPTOP);
      expect(await other.locator(".stage").innerHTML()).toBe(stage);
      expect(await other.locator(".seat").first().textContent()).toContain("down");
    }
  });
});
