import type { ComponentChildren, RefObject } from "preact";
import { useRef, useState } from "preact/hooks";
import { isHeartbeat } from "../../simulation/scenario/network.ts";
import { ignoreSecondClick } from "../app/double-click.ts";
import { selectorOf } from "../engine/edit.ts";
import { messageText } from "../words/message-text.ts";
import type { MemberView } from "../engine/member-view.ts";
import type { Frame, UnderWay } from "../engine/recording.ts";
import { OwlIcon } from "../pictures/owl.tsx";
import { useKeys } from "./use-keys.ts";

interface Props {
  frame: Frame;
  /** The value for the next write. */
  value: string;
  /** Continues the script with this command. */
  act(command: string): void;
}

/** A button for every move that the player can make now. */
export function Actions({ frame, value, act }: Props) {
  const root = useRef<HTMLDivElement>(null);
  const selected = useMoveKeys(root, frame.members.length);
  return (
    <div class="actions" ref={root}>
      <h2 tabIndex={-1}>Your move</h2>
      <Members frame={frame} value={value} act={act} selected={selected} />
      <div class="row">
        <Do command="run" act={act}>
          Deliver everything
        </Do>
        <Do command="run 100" act={act}>
          Run 100 ms
        </Do>
        <Do command="run 1000" act={act}>
          Run 1 s
        </Do>
        <Do command="heal" act={act}>
          Heal the network
        </Do>
      </div>
      {/* This list comes last because its length changes with every move. */}
      <Messages frame={frame} act={act} />
    </div>
  );
}

/** A mission's task fills a small window, and nothing else shows that its moves are further down. */
export function ToMoves() {
  const show = (): void => {
    document.querySelector(".why")?.scrollIntoView();
    document.querySelector<HTMLElement>(".actions h2")?.focus();
  };
  return (
    <button type="button" class="main" onClick={show}>
      Make a move
    </button>
  );
}

function Messages({ frame, act }: Omit<Props, "value">) {
  const messages = oldestOfEachKind(frame.underWay);
  const heartbeats = messages.filter(({ envelope }) => isHeartbeat(envelope.payload));
  const others = messages.filter((message) => !heartbeats.includes(message));
  if (messages.length === 0) return <p>No messages are in flight.</p>;
  return (
    <>
      <MessageList messages={others} act={act} />
      {heartbeats.length > 0 && (
        <details>
          <summary>Heartbeats ({heartbeats.length})</summary>
          <MessageList messages={heartbeats} act={act} />
        </details>
      )}
    </>
  );
}

function MessageList({ messages, act }: { messages: readonly UnderWay[]; act: Props["act"] }) {
  return (
    <div class="under-way-list">
      {messages.map(({ envelope, held }) => {
        const selector = selectorOf(envelope, held);
        return (
          <div key={envelope.id} role="group" aria-label={messageText(envelope)}>
            <span>
              {held && <b>Held back: </b>}
              {messageText(envelope)}
            </span>
            <button type="button" onClick={() => act(`deliver ${selector}`)}>
              Deliver
            </button>
            <button type="button" data-key="d" onClick={() => act(`drop ${selector}`)}>
              Drop
            </button>
            <button type="button" onClick={() => act(`duplicate ${selector}`)}>
              Duplicate
            </button>
            <button
              type="button"
              data-key="h"
              onClick={() => act(held ? "release" : `hold ${envelope.payload.type} ${envelope.from}>${envelope.to}`)}
            >
              {held ? "Release all" : "Hold"}
            </button>
          </div>
        );
      })}
    </div>
  );
}

/** Messages of one kind between two members are delivered in order. */
function oldestOfEachKind(underWay: readonly UnderWay[]): UnderWay[] {
  const seen = new Set<string>();
  return underWay.filter(({ envelope: { from, to, payload } }) => {
    const kind = `${from}>${to} ${payload.type}`;
    if (seen.has(kind)) return false;
    seen.add(kind);
    return true;
  });
}

/** Long enough for a campaign to time out. */
const PATIENCE_MS = 400;

/** Three buttons for each member. The rest are collapsed, or five members would fill the screen. */
function Members({ frame, value, act, selected }: Props & { selected: number | null }) {
  return (
    <div class="member-actions" onClickCapture={ignoreSecondClick}>
      {frame.members.map((member) => (
        <div
          key={member.number}
          role="group"
          aria-label={`Member ${member.number}`}
          class={member.number === selected ? "selected" : ""}
        >
          <OwlIcon member={member.number} state={member.role === "down" ? "dead" : "awake"} />
          <b>{member.number}</b>
          {member.role === "down" ? (
            <Do command={`restart ${member.number}`} act={act} shortcut="k">
              Restart
            </Do>
          ) : (
            <MemberActions member={member} frame={frame} value={value} act={act} />
          )}
        </div>
      ))}
    </div>
  );
}

function MemberActions({
  member: { number, unsynced, hasSlowDisk },
  frame,
  value,
  act,
}: Props & { member: MemberView }) {
  return (
    <>
      <Do command={`campaign ${number}`} act={act}>
        Try to lead
      </Do>
      <Do command={`propose ${number} ${value}`} act={act} shortcut="w">
        Book {value}
      </Do>
      <Do command={`kill ${number}`} act={act} shortcut="k">
        Kill
      </Do>
      {unsynced > 0 && (
        <Do command={`sync ${number}`} act={act}>
          Finish writing to disk
        </Do>
      )}
      <details>
        <summary>More</summary>
        <Do command={`crash ${number}`} act={act}>
          Cut power
        </Do>
        <Do command={`read ${number}`} act={act}>
          Read
        </Do>
        <Do command={`tick ${number} ${PATIENCE_MS}`} act={act}>
          Wait {PATIENCE_MS} ms
        </Do>
        <Do command={`partition ${number}|${othersOf(frame, number).join()}`} act={act}>
          Cut off
        </Do>
        {othersOf(frame, number).map((other) => (
          <Do key={other} command={`cut ${number}>${other}`} act={act}>
            Cut {number}→{other}
          </Do>
        ))}
        <Do command={`disk ${number} ${hasSlowDisk ? "automatic" : "manual"}`} act={act}>
          {hasSlowDisk ? "Fast disk" : "Slow disk"}
        </Do>
      </details>
    </>
  );
}

interface DoProps {
  command: string;
  act: Props["act"];
  shortcut?: string;
  children: ComponentChildren;
}

function Do({ command, act, shortcut, children }: DoProps) {
  return (
    <button type="button" data-key={shortcut} onClick={() => act(command)}>
      {children}
    </button>
  );
}

function othersOf(frame: Frame, member: number): number[] {
  return frame.members.map(({ number }) => number).filter((number) => number !== member);
}

/**
 * Shortcuts for the moves. A letter presses the button that has it as its `data-key`, so a key can do only what a
 * button can. Returns the member that a digit has selected, or null.
 */
function useMoveKeys(root: RefObject<HTMLElement | null>, members: number): number | null {
  const [selected, select] = useState<number | null>(null);
  const press = (selector: string) => () => root.current?.querySelector<HTMLElement>(selector)?.click();
  const digits = Array.from({ length: members }, (_, index) => [index + 1, () => select(index + 1)] as const);
  useKeys(root, {
    ...Object.fromEntries(digits),
    k: press('.selected [data-key="k"]'),
    w: press('.selected [data-key="w"]'),
    d: press(':scope > .under-way-list [data-key="d"]'),
    h: press(':scope > .under-way-list [data-key="h"]'),
  });
  return selected;
}
