import { useState } from "preact/hooks";
import type { Runner } from "../runner/load-runner.ts";
import { ClusterScreen } from "./cluster-screen.tsx";
import { SlowMotion } from "./slow-motion.ts";
import { useBeat } from "./use-beat.ts";

/** The page's opening screen when no real cluster serves it: shows a cluster that is simulated in the browser. */
export function Simulated({ runner }: { runner: Runner }) {
  const [{ film }, show] = useState(() => ({ film: new SlowMotion(runner.EndlessCluster, 1) }));
  const [isOn, setOn] = useState(true);
  useBeat(isOn, () => {
    film.advance();
    show({ film });
  });
  const act = (name: string, action: string): void => {
    film.act(name, action);
    setOn(true);
    show({ film });
  };
  return (
    <ClusterScreen
      nodes={film.nodes}
      events={film.events}
      story={film.story}
      flights={film.flights}
      writes={film.cluster.confirmed}
      caption="This is synod's real code in slow motion. Network and time are simulated."
      act={act}
    >
      <button type="button" class="plain" onClick={() => setOn(!isOn)}>
        {isOn ? "Pause" : "Play"}
      </button>
    </ClusterScreen>
  );
}
