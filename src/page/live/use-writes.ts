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
  const [proven, setProven] = useState<{ story: Story; proof: Proof } | null>(null);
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
  return { count, failure, proof: proven?.story === story ? proven.proof : null };
}

function writer(storyNow: () => Story, onProof: (proven: { story: Story; proof: Proof }) => void): () => Promise<void> {
  let receipts: Receipt[] = [];
  /** When recent writes were acknowledged, for measuring the longest pause during a leader change. */
  let times: number[] = [];
  let handled: Story["fallen"] = null;
  return async () => {
    const story = storyNow();
    receipts = [...receipts, await post<Receipt>("/live/writes")].slice(-MAX_RECEIPTS);
    times = [...times, performance.now()].slice(-MAX_RECEIPTS);
    // Do not measure a leader failure that happened before the page's first write.
    if (receipts.length === 1) handled = storyNow().fallen;
    if (times.length === 1 || story.fallen === handled || !needsProof(story)) return;
    handled = story.fallen;
    const gapMs = Math.max(...times.map((time, index) => time - (times[index - 1] ?? time)));
    // Reset the write times, unless the leader has changed again: they are then needed to measure that pause too.
    if (storyNow() === story) times = times.slice(-1);
    const checked = receipts.length;
    void post<{ isComplete: boolean }>("/live/checks", receipts)
      .catch(() => ({ isComplete: null }))
      .then(({ isComplete }) => storyNow() === story && onProof({ story, proof: { gapMs, checked, isComplete } }));
  };
}
