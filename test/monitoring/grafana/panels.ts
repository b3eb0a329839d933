import type { Locator, Page } from "playwright-core";
import type { Dashboard } from "../../../tools/dashboards/read.ts";

/** The test ids are those of Grafana's own end-to-end tests. */
export const panelOf = (page: Page, title: string): Locator => page.getByTestId(`data-testid Panel header ${title}`);

/** Opens a dashboard in Grafana, and describes each panel that has an error or no data. Rejects if one is missing. */
export async function faultyPanels(page: Page, { uid, panels }: Dashboard): Promise<string[]> {
  const url = `/d/${uid}?from=now-10m&to=now`;
  await page.setViewportSize({ width: 1_600, height: 1_000 });
  const faults: string[] = [];
  let shown = "";
  // Grafana loads no panel of a collapsed row, so each is opened alone. The first screen comes last, for a screenshot.
  for (const { id, title, row } of panels.filter(({ type }) => type !== "row").toReversed()) {
    const view = row === undefined ? url : `${url}&viewPanel=${id}`;
    if (view !== shown) await page.goto((shown = view), { waitUntil: "networkidle" });
    const panel = panelOf(page, title);
    await panel.waitFor();
    await panel.getByLabel("Panel loading bar").waitFor({ state: "hidden" });
    if ((await panel.getByTestId("data-testid Panel status error").count()) > 0) faults.push(`${title}: an error`);
    const messages = panel
      .getByTestId("data-testid Panel data error message")
      .or(panel.getByText(/No data|^unknown|unexpected error/i));
    faults.push(...(await messages.allInnerTexts()).map((text) => `${title}: ${text}`));
  }
  return faults;
}
