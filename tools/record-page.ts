// Records the first screen of `dist/page.html` while its leader dies. It needs `chromium` and `ffmpeg` on the PATH.
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";
import { findTool } from "./install/path.ts";

const FRAME_MS = 60;
const MAX_FRAMES = 400;
const GIF = fileURLToPath(new URL("../docs/images/page.gif", import.meta.url));
const PALETTE = "split[a][b];[a]palettegen=max_colors=160[p];[b][p]paletteuse=dither=none";

const [executablePath, ffmpeg] = [findTool("chromium"), findTool("ffmpeg")];
if (executablePath === null || ffmpeg === null) throw new Error("Install chromium and ffmpeg first.");
await using browser = await chromium.launch({ executablePath });
const page = await browser.newPage({ viewport: { width: 840, height: 480 } });
const frames: Buffer[] = [];

/** The script moves the page's clock and animations itself, so a slow machine records the same film. */
async function film(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += FRAME_MS) {
    if (frames.length === MAX_FRAMES) throw new Error("The page did not report a new leader.");
    await page.clock.runFor(FRAME_MS);
    await page.evaluate(`document.getAnimations().forEach((animation) => (animation.currentTime += ${FRAME_MS}))`);
    frames.push(await page.screenshot());
  }
}

await page.clock.install({ time: 0 });
await page.clock.pauseAt(3_600_000);
await page.goto(new URL("../dist/page.html", import.meta.url).href);
const kill = page.getByRole("button", { name: "Kill the leader" });
await kill.hover();
await page.clock.runFor(20_940);
await page.evaluate("document.getAnimations().forEach((animation) => animation.finish())");
await (await page.context().newCDPSession(page)).send("Animation.setPlaybackRate", { playbackRate: 0 });
await film(2_000);
await page.mouse.down();
await film(300);
await page.mouse.up();
while (!(await page.getByText("nothing was lost").isVisible())) await film(FRAME_MS);
await film(4_000);

const input = ["-f", "image2pipe", "-framerate", `1000/${FRAME_MS}`, "-i", "-"];
execFileSync(ffmpeg, ["-v", "error", "-y", ...input, "-vf", PALETTE, GIF], { input: Buffer.concat(frames) });
console.log(`Wrote ${frames.length} frames to ${GIF}`);
