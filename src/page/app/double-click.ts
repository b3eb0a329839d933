/** A click can turn "Kill" into "Restart". The second half of a double click must not press that new button. */
export function ignoreSecondClick(event: MouseEvent): void {
  // Leave touch input alone, because two quick taps are meant as two presses.
  if (event.detail !== 2 || (event as PointerEvent).pointerType === "touch") return;
  event.preventDefault();
  event.stopPropagation();
}
