import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Locator } from "playwright-core";
import { describe, expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";
import { HAS_BROWSER, useBrowser } from "./browser.ts";
import { useBuilt } from "./built.ts";
import { LIVE_SLIDE, SLIDES } from "./slides.ts";

const WALL = { width: 1280, height: 720 };
const url = useBuilt("talk.html");

/** The texts that leave the slide, run into another text, or are too small for a room. */
function flaws(slide: Locator): Promise<string[]> {
  return slide.evaluate((section) => {
    const room = section.getBoundingClientRect();
    const all = section.querySelectorAll("h1, h2, h3, p, pre, button, figcaption, text:not(.ring *, .owl *)");
    const texts = [...all].filter((text) => text.checkVisibility());
    return texts.flatMap((text) => {
      const { top, bottom, left, right } = text.getBoundingClientRect();
      const touches = (other: Element): boolean => {
        // The pictures beside the code lie on its background.
        if (other === text || other.localName === "pre" || (text.localName === "pre" && other.localName === "text"))
          return false;
        const box = other.getBoundingClientRect();
        return Math.min(bottom - box.top, box.bottom - top, right - box.left, box.right - left) > 8;
      };
      // The room need not read the overview of the file.
      const isSmall = parseFloat(getComputedStyle(text).fontSize) < 24 && !text.closest("[data-file]");
      const isClipped = top < room.top || bottom > room.bottom || left < room.left || right > room.right;
      return isSmall || isClipped || texts.some(touches) ? [text.textContent.slice(0, 60)] : [];
    });
  });
}

/** The size of each page, in points. */
function pagesOf(pdf: Buffer): string[] {
  const boxes = pdf.toString("latin1").matchAll(/\/MediaBox \[0 0 ([\d.]+) ([\d.]+)\]/g);
  return [...boxes].map(([, ...size]) => size.map(Number).map(Math.round).join(" by "));
}

describe.skipIf(!HAS_BROWSER)("the talk", () => {
  const open = useBrowser();

  it("shows a whole, legible slide for each press of a key", async () => {
    const { page, errors } = await open(url, WALL);
    for (let number = 1; number <= SLIDES.length; number++) {
      expect.soft(await flaws(page.locator(`section.present:nth-of-type(${number})`)), `slide ${number}`).toEqual([]);
      await page.keyboard.press("ArrowRight");
    }
    expect(errors).toEqual([]);
  });

  it("kills a simulated leader by keyboard, and goes on to the next slide", async () => {
    const { page } = await open(`${url}#/${LIVE_SLIDE}`, WALL);
    const slide = page.locator("section.present");
    await slide.getByRole("button", { name: "Kill the leader" }).press("Space");
    await slide.getByText("nothing was lost").waitFor();
    expect(await flaws(slide)).toEqual([]);
    await page.keyboard.press("ArrowRight");
    await slide.getByText("kubectl delete pod").waitFor();
  });

  it("shows a picture where its demo cannot run", async () => {
    const { page } = await open(`${url}#/${LIVE_SLIDE}`, WALL);
    await page.addInitScript("URL.createObjectURL = () => { throw new Error('This browser loads no runner.'); }");
    await Promise.all([page.waitForEvent("pageerror"), page.reload()]);
    await page.getByRole("img", { name: "The leader dies" }).waitFor();
  });

  it("prints from the browser, even in a narrow window during the demo", async () => {
    const { page } = await open(`${url}#/${LIVE_SLIDE}`, { width: 360, height: 740 });
    await page.locator(".cluster").waitFor();
    expect(pagesOf(await page.pdf({ preferCSSPageSize: true }))).toEqual(SLIDES.map(() => "960 by 540"));
    await page.emulateMedia({ media: "print" });
    expect(await page.locator(".cluster:visible, .drawing:not(:visible)").count()).toBe(0);
  });

  it("fits the notes of each slide on its sheet", async () => {
    const { page } = await open(`${url}?showNotes=true`, WALL);
    await page.emulateMedia({ media: "print" });
    const heights = await page
      .locator("aside.notes:visible")
      .evaluateAll((all) =>
        all.map(
          (notes) =>
            notes.getBoundingClientRect().bottom - (notes.closest("section") as Element).getBoundingClientRect().top,
        ),
      );
    expect(heights).toHaveLength(SLIDES.length);
    expect((Math.max(...heights) / 96) * 25.4, "millimeters between the margins of A4").toBeLessThan(273);
  });

  it("prints with one command, with and without notes", () => {
    const directory = dirname(fileURLToPath(url));
    execFileSync(process.execPath, [join(ROOT, "tools/print-talk.ts"), directory]);
    expect(pagesOf(readFileSync(join(directory, "talk.pdf")))).toEqual(SLIDES.map(() => "960 by 540"));
    expect(pagesOf(readFileSync(join(directory, "talk-notes.pdf")))).toEqual(SLIDES.map(() => "595 by 842"));
  });
});
