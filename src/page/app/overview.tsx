import { OwlIcon } from "../pictures/owl.tsx";
import { entriesOf, type Entry, type Library } from "./library.ts";
import { isDone } from "./progress.ts";

/**
 * Lists all lessons and missions. Each has an owl icon, which wakes for a finished lesson or falls for a won mission.
 */
export function Overview({ library, isLost }: { library: Library; isLost: boolean }) {
  const [lessons, missions] = [entriesOf(library, "lessons"), entriesOf(library, "missions")];
  const next = lessons.find(({ path }) => !isDone(path));
  return (
    <main class="overview">
      <h1 tabIndex={-1}>
        How machines <em>agree.</em>
      </h1>
      {isLost && (
        <p role="alert">
          <b>That address has no page. Pick one from this list.</b>
        </p>
      )}
      <p>Anna and Ben both want the last seat. Each lesson takes a minute or two, and wakes one owl.</p>
      {next !== undefined && (
        <a class="button main big" href={`#/${next.path}`}>
          {next.number === 1 ? "Start" : "Go on"} with lesson {next.number}
        </a>
      )}
      <Heading text="Lessons" entries={lessons} />
      <Cards entries={lessons} />
      <Heading text="Missions" entries={missions} />
      <p>
        Now you are the network, and you mean harm. Each mission switches one rule off. Find out what it was good for.
      </p>
      <Cards entries={missions} />
      <h2>On your own</h2>
      <p>
        In <a href="#/play">free play</a>, you decide the fate of every message. Or read{" "}
        <a href="#/multi-paxos">what Multi-Paxos adds</a>, and where its code is.
      </p>
      <details>
        <summary>For experts: synod's own tests</summary>
        <ul class="scenarios">
          {entriesOf(library, "scenarios").map(({ path, title }) => (
            <li key={path}>
              <a href={`#/${path}`}>{title}</a>
            </li>
          ))}
        </ul>
      </details>
    </main>
  );
}

function Heading({ text, entries }: { text: string; entries: readonly Entry[] }) {
  return (
    <h2>
      {text}{" "}
      <small>
        {entries.filter(({ path }) => isDone(path)).length} of {entries.length} done
      </small>
    </h2>
  );
}

function Cards({ entries }: { entries: readonly Entry[] }) {
  return (
    <ol class="cards">
      {entries.map(({ kind, path, number, title }) => (
        <li key={path}>
          <a href={`#/${path}`} class={isDone(path) ? "done" : ""}>
            {kind === "lessons" ? (
              <OwlIcon member={((number - 1) % 5) + 1} state={isDone(path) ? "awake" : "asleep"} />
            ) : (
              <OwlIcon member={number} isLeader={!isDone(path)} state={isDone(path) ? "dead" : "awake"} />
            )}
            <span>
              {kind === "lessons" && `${number}. `}
              {title} {isDone(path) && <small>Done</small>}
            </span>
          </a>
        </li>
      ))}
    </ol>
  );
}
