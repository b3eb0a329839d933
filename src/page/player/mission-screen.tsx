import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Runner } from "../runner/load-runner.ts";
import { movesIn } from "../runner/moves.ts";
import { missionOf } from "../words/mission.ts";
import { GameScreen } from "./game-screen.tsx";
import type { OnMove } from "./script-screen.tsx";
import { ignoreSecondClick } from "../app/double-click.ts";
import type { Place } from "../app/share.ts";
import { END } from "./use-time.ts";

interface Props {
  text: string;
  /** The state from a shared link. */
  place?: Place | null;
  runner: Runner;
  loadWithout(rule: string): Promise<Runner>;
  onMove?: OnMove;
  /** The link to the next screen, shown once the mission is won. */
  end?: ComponentChildren;
}

const RULE_HOLDS = "With the rule on, the same moves cheat nobody. Switch it off to win.";

/** A game in which the player tries to break Paxos. The real protocol prevents that, so it opens with one rule off. */
export function MissionScreen({ text, place = null, runner, loadWithout, onMove, end }: Props) {
  const mission = useMemo(() => missionOf(text), [text]);
  const [script, setScript] = useState(place?.script ?? mission.start);
  const [isRuleOn, setRuleOn] = useState(place?.isRuleOn ?? false);
  const [advice, setAdvice] = useState<string | null>(null);
  const [broken, setBroken] = useState<Runner | null>(null);
  useLayoutEffect(() => void loadWithout(mission.withoutRule).then(setBroken), []);
  const hasMoved = script !== mission.start;
  const withoutLastMove = `${movesIn(script).slice(0, -1).join("\n")}\n`;
  // A move inside the setup cuts off the rest of the setup, so undoing it brings that back.
  const undone = mission.start.startsWith(withoutLastMove) ? mission.start : withoutLastMove;
  const play = (changed: string): void => {
    setScript(changed);
    setAdvice(null);
  };
  const switchRule = (): void => {
    setRuleOn(!isRuleOn);
    setAdvice(!isRuleOn && hasMoved ? RULE_HOLDS : null);
  };
  const goal = (
    <>
      <p>{mission.task}</p>
      <label class="rule">
        <input type="checkbox" checked={isRuleOn} onChange={switchRule} />
        <span>
          <b>Rule {isRuleOn ? "on" : "off"}:</b> {mission.rule}
        </span>
      </label>
    </>
  );
  const buttons = (jump: (script: string) => void, hasWon: boolean) => {
    const hasHint = advice === mission.hint;
    const help = (): void => {
      jump(hasHint ? mission.solution : script);
      if (!hasHint) setAdvice(mission.hint);
      else if (isRuleOn) setAdvice(RULE_HOLDS);
    };
    return (
      <>
        <button type="button" disabled={!hasMoved} onClick={() => jump(undone)}>
          Undo
        </button>
        {(hasWon && end) || (
          <button type="button" disabled={hasWon} onClickCapture={ignoreSecondClick} onClick={help}>
            {hasHint ? "Show me" : "Hint"}
          </button>
        )}
        <button type="button" disabled={!hasMoved} onClick={() => jump(mission.start)}>
          Start again
        </button>
      </>
    );
  };
  return (
    <GameScreen
      runner={isRuleOn ? runner : (broken ?? runner)}
      title={mission.title}
      script={script}
      start={script === place?.script && isRuleOn === place.isRuleOn ? (place.at ?? END) : END}
      attempt={{ isRuleOn, goal, scene: mission.start, advice, buttons }}
      play={play}
      onMove={onMove}
    />
  );
}
