import { useLayoutEffect } from "preact/hooks";
import { FLIGHT_MS } from "../pictures/scene.ts";
import { useVisible } from "./use-visible.ts";

/** Calls `beat` once per message animation (`FLIGHT_MS`), while `isOn` is set and the tab is visible. */
export function useBeat(isOn: boolean, beat: () => void): void {
  const isVisible = useVisible();
  useLayoutEffect(() => {
    if (!isOn || !isVisible) return;
    const timer = setInterval(beat, FLIGHT_MS);
    return () => clearInterval(timer);
  }, [isOn, isVisible]);
}
