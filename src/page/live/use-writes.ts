import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { MAX_RECEIPTS, type Receipt } from "./live-state.ts";
import { needsProof, type Proof, type Story } from "./story.ts";
import { useVisible } from "./use-visible.ts";

const EVERY_MS = 100;

/** Sends a request to the page's server. Throws an error whose message the page can show. */
export async function post<Answer>(path: string, body: object = {}): Promise<Answer> {
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(path, request);
  const answer = (await response.json()) as Answer & { message?: string };
  if (!response.ok) throw new Error(answer.message);
  return answer;
}

interface Proven {
  readonly term: number;
  readonly proof: Proof;
}

interface Writes {
  readonly count: number;
  /** Why the latest write failed; empty if it succeeded. */
  readonly failure: string;
  /** How long writes paused in the latest leader change, and whether any were lost. Null until that is measured. */
  readonly proof: Proof | null;
}

/** Writes ten times a second. After a change of leader, it reads the latest writes back. */
export function useWrites(isOn: boolean, story: Story): Writes {
  const [count, setCount] = useState(0);
  const [failure, setFailure] = useState("");
  const [proven, setProven] = useState<Proven | null>(null);
  const latest = useRef(story);
  latest.current = story;
  const isVisible = useVisible();
  useLayoutEffect(() => {
    if (!isOn || !isVisible) return;
    const write = writer(() => latest.current, setProven);
    // Send one write at a time. Without a quorum, writes would use up the browser's connections and block the buttons.
    let isBusy = false;
    const timer = setInterval(async () => {
      if (isBusy) return;
      isBusy = true;
      try {
        await write();
        setCount((before) => before + 1);
        setFailure("");
      } catch (error) {
        setFailure(`A write failed: ${(error as Error).message}`);
      }
      isBusy = false;
    }, EVERY_MS);
    return () => clearInterval(timer);
  }, [isOn, isVisible]);
  return { count, failure, proof: proven?.term === story.term ? proven.proof : null };
}

function writer(storyNow: () => Story, onProof: (proven: Proven) => void): () => Promise<void> {
  /** The latest acknowledged writes. One that spans a change of leader has no term. */
  let writes: { readonly receipt: Receipt; readonly atMs: number; readonly term: number | null }[] = [];
  let provenTerm = 0;
  return async () => {
    const { term } = storyNow();
    const receipt = await post<Receipt>("/live/writes");
    const story = storyNow();
    writes = [...writes, { receipt, atMs: performance.now(), term: story.term === term ? term : null }].slice(
      -MAX_RECEIPTS,
    );
    // Measure from a write under the previous leader, so that the pause of an earlier change does not count. An outage
    // also covers leaders that fell before they took a write.
    const lastServed = writes.findLast((write) => write.term !== null && write.term < term)?.term;
    const from = writes.findIndex((write) => write.term === (story.before === "outage" ? lastServed : term - 1));
    if (story.term !== term || term === provenTerm || from === -1 || !needsProof(story)) return;
    provenTerm = term;
    const times = writes.slice(from).map(({ atMs }) => atMs);
    const gapMs = Math.max(...times.map((time, index) => time - (times[index - 1] ?? time)));
    const receipts = writes.map((write) => write.receipt);
    void post<{ isComplete: boolean }>("/live/checks", receipts)
      .catch(() => ({ isComplete: null }))
      .then(
        ({ isComplete }) =>
          storyNow().term === term && onProof({ term, proof: { gapMs, checked: receipts.length, isComplete } }),
      );
  };
}
