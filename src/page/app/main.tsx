import { render } from "preact";
import { App } from "./app.tsx";
import { takeConsoleLink } from "../live/console-link.ts";
import { hasLiveCluster } from "../live/live.tsx";
import { loadRunner } from "../runner/load-runner.ts";
import { memberStatus } from "../live/member-status.ts";
import { runners, library } from "./page-data.ts";
import { route } from "./router.ts";

// Capture the HTML before the first render, so that Share can save it as a file.
const html = `<!doctype html>\n${document.documentElement.outerHTML}`;
const root = document.getElementById("app") as HTMLElement;
const consoleLink = takeConsoleLink();
const [hasCluster, member, runner] = await Promise.all([hasLiveCluster(), memberStatus(), loadRunner(runners, null)]);
root.replaceChildren();
route(root.dataset["place"] ?? "", (place, visit) =>
  render(
    <App
      key={visit}
      library={library}
      place={place}
      hasCluster={hasCluster}
      consoleLink={hasCluster ? consoleLink : null}
      member={member}
      html={html}
      runner={runner}
      loadWithout={(rule) => loadRunner(runners, rule)}
    />,
    root,
  ),
);
