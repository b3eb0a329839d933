import type { Locator, Page } from "playwright-core";
import type { Dashboard } from "../../test/monitoring/dashboards.ts";

const ROW_PIXELS = 38;
const MENU_PIXELS = 160;

/** The test ids are those of Grafana's own end-to-end tests. */
export const panelOf = (page: Page, title: string): Locator => page.getByTestId(`data-testid Panel header ${title}`);

/** Opens a dashboard in Grafana, and describes each panel that has an error or no data. Rejects if one is missing. */
export async function faultyPanels(page: Page, { uid, panels }: Dashboard): Promise<string[]> {
  // Grafana loads only the panels that are in the window.
  const rows = Math.max(...panels.map(({ gridPos: { y, h } }) => y + h));
  await page.setViewportSize({ width: 1_600, height: rows * ROW_PIXELS + MENU_PIXELS });
  await page.goto(`/d/${uid}?from=now-10m&to=now`, { waitUntil: "networkidle" });
  const faults: string[] = [];
  for (const { title } of panels.filter(({ type }) => type !== "row")) {
    const panel = panelOf(page, title);
    await panel.waitFor();
    await panel.getByLabel("Panel loading bar").waitFor({ state: "hidden" });
    if ((await panel.getByTestId("data-testid Panel status error").count()) > 0) faults.push(`${title}: an error`);
    const messages = panel
      .getByTestId("data-testid Panel data error message")
      .or(panel.getByText(/No data|unexpected error/i));
    faults.push(...(await messages.allInnerTexts()).map((text) => `${title}: ${text}`));
  }
  return faults;
}
