import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { LOOPBACK } from "../app/share.ts";
import type { Flight } from "../pictures/scene.ts";
import { ClusterScreen } from "./cluster-screen.tsx";
import type { LiveNode, LiveState } from "./live-state.ts";
import { isRunning, isSilent, leaderOf, NO_STORY, observe, type Story } from "./story.ts";
import { useBeat } from "./use-beat.ts";
import { useVisible } from "./use-visible.ts";
import { post, useWrites } from "./use-writes.ts";

/** Whether a live cluster serves this page: a local one, or one that `synod view` shows. */
export async function hasLiveCluster(): Promise<boolean> {
  // Live clusters are only served on loopback. Anywhere else, the page sends no request at all.
  if (!LOOPBACK.test(location.hostname)) return false;
  // Require JSON and not just a success, because some static web servers answer every path with the page's HTML.
  const answer: unknown = await fetch("/nodes")
    .then(
      (response) => response.json(),
      () => null,
    )
    .catch(() => null);
  return Array.isArray((answer as { nodes?: unknown } | null)?.nodes);
}

/** The first screen with a real cluster. */
export function Live() {
  const { nodes, events, isPlayground, story, isConnected } = useCluster();
  const [wantsWrites, setWantsWrites] = useState<boolean | null>(null);
  const isWriting = wantsWrites ?? isPlayground;
  const { count, failure, proof } = useWrites(isWriting && isConnected, story);
  const flights = useFlights(isWriting, nodes, count);
  const [refusal, setRefusal] = useState("");
  const act = (name: string, action: string): void => {
    if (!isPlayground && !confirm(`This deletes the pod ${name} of a real cluster. Go on?`)) return;
    setRefusal("");
    post(`/nodes/${name}/${action}`).catch((error: Error) => setRefusal(error.message));
  };
  const shouldWork = isWriting && leaderOf(nodes) !== undefined;
  return (
    <ClusterScreen
      nodes={nodes}
      events={events}
      story={{ ...story, proof }}
      flights={flights}
      writes={count}
      caption={`These are real ${isPlayground ? "processes on this computer" : "members"}. An envelope stands for several writes.`}
      isGone={!isConnected}
      failure={isConnected ? refusal || (shouldWork ? failure : "") : ""}
      act={act}
    >
      <button type="button" class="plain" onClick={() => setWantsWrites(!isWriting)}>
        {isWriting ? "Stop writing" : "Write a test key"}
      </button>
    </ClusterScreen>
  );
}

function useCluster(): LiveState & { story: Story; isConnected: boolean } {
  const [known, setKnown] = useState<LiveState & { story: Story }>({
    nodes: [],
    events: [],
    isPlayground: false,
    story: NO_STORY,
  });
  const [isConnected, setConnected] = useState(true);
  const isVisible = useVisible();
  useLayoutEffect(() => {
    // Open the event stream only in a visible tab, because browsers allow just six connections per origin.
    if (!isVisible) return;
    const source = new EventSource("/live");
    source.addEventListener("open", () => setConnected(true));
    source.addEventListener("error", () => setConnected(false));
    source.addEventListener("message", ({ data }) => {
      const news = JSON.parse(data as string) as Partial<LiveState>;
      setKnown((old) => ({ ...old, ...news, story: observe(old.story, news.nodes ?? old.nodes) }));
    });
    return () => source.close();
  }, [isVisible]);
  const unknown = (node: LiveNode): LiveNode => ({ ...node, state: "unknown", role: "-", actions: [] });
  return { ...known, nodes: isConnected ? known.nodes : known.nodes.map(unknown), isConnected };
}

/**
 * Animates made-up messages between the leader and its followers while writes succeed. Real ones are too fast to see.
 */
function useFlights(isOn: boolean, nodes: readonly LiveNode[], writes: number): Flight[] {
  const latest = useRef(writes);
  latest.current = writes;
  const [{ beat }, setShown] = useState({ beat: 0, writes });
  useBeat(isOn, () =>
    setShown((old) => (old.writes === latest.current ? old : { beat: old.beat + 1, writes: latest.current })),
  );
  const leader = nodes.findIndex((node) => node === leaderOf(nodes)) + 1;
  if (!isOn || leader === 0 || writes === 0) return [];
  return nodes.flatMap((node, index): Flight[] => {
    const [key, other] = [`${beat} ${index}`, index + 1];
    if (other === leader || !isRunning(node) || isSilent(node)) return [];
    return [
      beat % 2 === 0
        ? { key, from: leader, to: other, kind: "write" }
        : { key, from: other, to: leader, kind: "answer" },
    ];
  });
}
