import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Runner } from "../runner/load-runner.ts";
import { Live } from "../live/live.tsx";
import type { MemberStatus } from "../live/member-status.ts";
import { Simulated } from "../live/simulated.tsx";
import { ThisMember } from "../live/this-member.tsx";
import { CodeScreen } from "../one-screen/code-screen.tsx";
import { ONE_SCREEN } from "../one-screen/lesson.ts";
import { MultiPaxos } from "../one-screen/multi-paxos.tsx";
import { OwlIcon } from "../pictures/owl.tsx";
import { GameScreen } from "../player/game-screen.tsx";
import { MissionScreen } from "../player/mission-screen.tsx";
import { type OnMove, ScriptScreen } from "../player/script-screen.tsx";
import { END } from "../player/use-time.ts";
import { ignoreSecondClick } from "./double-click.ts";
import { entriesOf, type Entry, entryAt, type Library } from "./library.ts";
import { Overview } from "./overview.tsx";
import { docsUrl } from "./page-data.ts";
import { markDone } from "./progress.ts";
import { remember } from "./router.ts";
import { ShareButton } from "./share-button.tsx";
import type { Place } from "./share.ts";

interface Props {
  library: Library;
  /** The screen and position to open, from the URL. */
  place: Place;
  hasCluster: boolean;
  consoleLink: string | null;
  /** The status of the member that serves the page, or null. */
  member: MemberStatus | null;
  /** The page's HTML before the first render. */
  html: string;
  runner: Runner;
  /** Loads the protocol without one of its rules. */
  loadWithout(rule: string): Promise<Runner>;
}

/** The root component. It shows the screen for `place`, and saves the reader's position in the URL. */
export function App(props: Props) {
  const { place, member, consoleLink, html } = props;
  const current = useRef(place);
  const hasScript = place.path === "play" || entryAt(props.library, place.path) !== undefined;
  const onMove: OnMove = (position, isFinished) => {
    current.current = { ...position, path: place.path };
    void remember(current.current);
    if (isFinished) markDone(place.path);
  };
  useLayoutEffect(() => {
    // Focus the heading, so that a screen reader announces the new screen.
    const heading = document.querySelector("h1");
    document.title = `synod: ${place.path === "" ? "watch Paxos at work" : heading?.textContent}`;
    heading?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, []);
  return (
    <>
      <header>
        <a class="brand" href="#/">
          <OwlIcon member={2} />
          synod
        </a>
        <nav aria-label="Pages">
          <a href="#/learn" aria-current={place.path === "learn" ? "page" : undefined}>
            Lessons
          </a>
          {consoleLink !== null && <a href={consoleLink}>Console</a>}
          {member !== null && <a href="#/member">Status</a>}
          {docsUrl !== "" && location.protocol !== "file:" && <a href={docsUrl}>Docs</a>}
        </nav>
        <ShareButton html={html} place={() => current.current} />
      </header>
      {place.isCorrupt === true && hasScript && (
        <p role="alert">
          <b>This link is cut off or corrupt, so its moves are missing. Ask for it again.</b>
        </p>
      )}
      <Screen {...props} onMove={onMove} />
    </>
  );
}

type ScreenProps = Props & { onMove: OnMove };

function Screen(props: ScreenProps) {
  const { library, place, hasCluster, member, runner, loadWithout, onMove } = props;
  if (place.path === "") return hasCluster ? <Live /> : <Simulated runner={runner} />;
  if (place.path === "member" && member !== null) return <ThisMember first={member} />;
  if (place.path === "multi-paxos") return <MultiPaxos />;
  if (place.path === "play") return <FreePlay {...props} title="Free play" text={"cluster 3\n"} />;
  const entry = entryAt(library, place.path);
  if (entry === undefined) return <Overview library={library} isLost={place.path !== "learn"} />;
  if (entry.kind === "lessons") return <Lesson {...props} entry={entry} />;
  if (entry.kind === "scenarios") return <FreePlay {...props} title={entry.title} text={entry.text} />;
  return (
    <MissionScreen
      text={entry.text}
      place={place}
      runner={runner}
      loadWithout={loadWithout}
      end={<Onward library={library} entry={entry} />}
      onMove={onMove}
    />
  );
}

function Lesson({ library, place, runner, onMove, entry }: ScreenProps & { entry: Entry }) {
  const lessons = entriesOf(library, "lessons");
  const visit = {
    kicker: `Lesson ${entry.number} of ${lessons.length}`,
    start: place.at ?? 0,
    answers: place.answers,
    onMove,
    end: <Onward library={library} entry={entry} />,
  };
  return entry.name === ONE_SCREEN ? (
    <CodeScreen {...visit} />
  ) : (
    <ScriptScreen {...visit} runner={runner} text={entry.text} />
  );
}

/** The link at the end of a lesson or a mission. */
function Onward({ library, entry }: { library: Library; entry: Entry }) {
  const course = [...entriesOf(library, "lessons"), ...entriesOf(library, "missions")];
  const next = course[course.findIndex(({ path }) => path === entry.path) + 1];
  const [more, after] = entry.kind === "lessons" ? ["Next lesson", "Try a mission"] : ["Next mission", "Overview"];
  return (
    <a class="button main" href={`#/${next?.path ?? "learn"}`} onClick={ignoreSecondClick}>
      {next?.kind === entry.kind ? more : after}
    </a>
  );
}

function FreePlay({ place, runner, onMove, title, text }: ScreenProps & { title: string; text: string }) {
  const [{ script, start }, setPlayed] = useState({ script: place.script, start: place.at ?? 0 });
  return (
    <GameScreen
      runner={runner}
      title={title}
      script={script ?? text}
      start={start}
      play={(changed) => setPlayed({ script: changed, start: END })}
      onMove={(position) => onMove({ ...position, script }, false)}
    />
  );
}
