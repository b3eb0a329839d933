/** Ignores the second click of a double click, because the first can turn a "Kill" button into "Restart". */
export function ignoreSecondClick(event: MouseEvent): void {
  // Leave touch input alone, because two quick taps are meant as two presses.
  if (event.detail !== 2 || (event as PointerEvent).pointerType === "touch") return;
  event.preventDefault();
  event.stopPropagation();
}
