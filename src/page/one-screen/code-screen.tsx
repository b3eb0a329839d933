import { useLayoutEffect, useRef } from "preact/hooks";
import { type Agent, agentsOf, type Name, roleOf, textOf } from "../../paxos-made-simple/agents.ts";
import * as paxos from "../../paxos-made-simple/paxos.ts";
// oxlint-disable-next-line import/default -- The default export is the file's text.
import source from "../../paxos-made-simple/paxos.ts?raw";
import { colorOf } from "../pictures/colors.ts";
import { Delivery } from "../pictures/mail.tsx";
import { Ring } from "../pictures/ring.tsx";
import type { Note, Seat } from "../pictures/scene.ts";
import { LessonScreen, type Visit } from "../player/script-screen.tsx";
import { LESSON, lineOf, STEPS } from "./lesson.ts";

const LINES = source.trimEnd().split("\n");
const FRAMES = [null, ...STEPS].map((_, command) => ({ command, isQuiet: false }));

/** The learner, proposers (A, B) and acceptors (1 to 3), clockwise from the top, so the acceptors sit at the bottom. */
const SEATS: readonly Name[] = ["L", "B", "3", "2", "1", "A"];
const placeOf = (name: Name): number => SEATS.indexOf(name) + 1;

/** The lesson that steps through the source of src/paxos-made-simple/paxos.ts, beside a picture of its agents. */
export function CodeScreen(visit: Visit) {
  return (
    <LessonScreen {...visit} lesson={LESSON} frames={FRAMES} why={(at) => STEPS[at - 1]?.comment} stage={stageAt}>
      <p>
        In a clone, delete a rule from <code>src/paxos-made-simple/paxos.ts</code>. Then{" "}
        <code>npm run check paxos</code> shows what goes wrong.
      </p>
      <a class="button" href="#/multi-paxos">
        Read what Multi-Paxos adds
      </a>
    </LessonScreen>
  );
}

function stageAt(at: number) {
  const step = STEPS[at - 1];
  const agents = step?.agents ?? agentsOf(paxos);
  const seats = SEATS.map((name): Seat => {
    const isLearned = name === "L" && step?.output?.type === "chosen";
    const notes: Note[] = [{ text: roleOf(name), look: "role" }, ...notesOf(agents[name], name, at)];
    if (isLearned) notes.splice(1, Infinity, { text: textOf(step.output), look: "value chosen" });
    return { name, state: "awake", isLeader: false, wantsToLead: name === step?.to, notes };
  });
  const [from, to] = step ? [placeOf(step.from), placeOf(step.to)] : [0, 0];
  return (
    <div class="code-stage">
      <Listing lines={LINES} marked={step ? lineOf(LINES, step) : -1} />
      <Ring seats={seats} watched={to}>
        {step && from !== to && (
          <Delivery
            key={at}
            letter={{ key: at, from, to, color: colorOf(from) }}
            label={textOf(step.input)}
            isLost={false}
            members={SEATS.length}
          />
        )}
      </Ring>
    </div>
  );
}

const plain = (text: string): Note => ({ text, look: "plain" });

function count(byAcceptor: object, noun: string): string {
  const { length } = Object.keys(byAcceptor);
  return `${length} ${noun}${length === 1 ? "" : "s"}`;
}

/** An agent's fields, and what a proposer has proposed by frame `at`. */
function notesOf(agent: Agent, name: Name, at: number): Note[] {
  if ("votes" in agent)
    return Object.entries(agent.votes).map(([n, voters]) => plain(`${count(voters, "vote")} for ${n}`));
  const sent = STEPS.slice(0, at).findLast(({ to, output }) => to === name && output && "value" in output)?.output;
  const proposal: Note[] = sent ? [{ text: textOf(sent).replace(/^\w+ /, ""), look: "value" }] : [];
  if ("promised" in agent) return agent.promised === 0 ? [] : [plain(`promised ${agent.promised}`), ...proposal];
  const isAsking = agent.n > 0 && !sent;
  return [plain(`wants ${agent.ownValue}`), ...(isAsking ? [plain(count(agent.promises, "promise"))] : proposal)];
}

const KEYWORD = /\b(export|class|function|const|let|if|for|of|return|readonly|^type)\b/;

/** The whole file. It scrolls so that the marked line is in the middle. */
function Listing({ lines, marked }: { lines: readonly string[]; marked: number }) {
  const root = useRef<HTMLDivElement>(null);
  // Center the marked line after every render, because the lesson's text above can change the listing's height.
  useLayoutEffect(() => {
    const line = root.current?.querySelector<HTMLElement>("[aria-current]");
    root.current?.scrollTo(0, line ? line.offsetTop + (line.offsetHeight - root.current.clientHeight) / 2 : 0);
  });
  return (
    <div ref={root} class="listing" role="region" aria-label="The code of paxos.ts" tabIndex={0}>
      {lines.map((line, index) => {
        const [code = "", comment] = line.trimStart().split("//");
        return (
          <code
            key={index}
            style={{ "--indent": line.search(/\S|$/) }}
            aria-current={index === marked ? "step" : undefined}
          >
            <span>
              {code.split(KEYWORD).map((piece, place) => (place % 2 === 0 ? piece : <b key={place}>{piece}</b>))}
            </span>
            {comment !== undefined && <i>{`//${comment}`}</i>}
          </code>
        );
      })}
    </div>
  );
}
