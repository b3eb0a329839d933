import type { ComponentChild } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

/** The rows that are drawn beyond each edge, so that scrolling shows no gap. */
const OVERSCAN = 5;

interface LongListProps<T> {
  readonly label: string;
  readonly items: readonly T[];
  readonly rowPixels?: number;
  readonly children: (item: T) => ComponentChild;
  /** An item's Preact key, so that it keeps the focus when items are inserted above it. Default: its index. */
  readonly keyOf?: (item: T) => string;
  /** Gets the bounds of the drawn items, as for `slice`. */
  readonly onDraw?: (bounds: [number, number]) => void;
}

/** Draws only the rows in view. */
export function LongList<T>({ label, items, rowPixels = 32, children, keyOf, onDraw }: LongListProps<T>) {
  const box = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ top: 0, height: 0 });
  const measure = (): void => setView({ top: box.current?.scrollTop ?? 0, height: box.current?.clientHeight ?? 0 });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(box.current as HTMLDivElement);
    measure();
    return () => observer.disconnect();
  }, []);
  const first = Math.max(0, Math.min(Math.floor(view.top / rowPixels), items.length) - OVERSCAN);
  const drawn = items.slice(first, Math.ceil((view.top + view.height) / rowPixels) + OVERSCAN);
  useLayoutEffect(() => onDraw?.([first, first + drawn.length]), [first, drawn.length]);
  return (
    <div class="box long" ref={box} role="group" aria-label={label} tabIndex={0} onScroll={measure}>
      <ul style={{ height: `${items.length * rowPixels}px`, paddingTop: `${first * rowPixels}px` }}>
        {drawn.map((item, at) => (
          <li
            key={keyOf?.(item) ?? first + at}
            style={{ height: `${rowPixels}px` }}
            aria-posinset={first + at + 1}
            aria-setsize={items.length}
          >
            {children(item)}
          </li>
        ))}
      </ul>
    </div>
  );
}
