import { useMemo, useState } from "preact/hooks";
import { type Address, linkTo } from "../address.ts";
import { ask, usePoll } from "../api.ts";
import { amount, count } from "../numbers.ts";
import { Bytes } from "../parts/bytes.tsx";
import { LongList } from "../parts/long-list.tsx";
import { Notices } from "../parts/notices.tsx";
import { Search } from "../parts/search.tsx";
import { merge, openedTo, readsFor, rowsOf, type TreeRow, UNREAD } from "../tree.ts";
import { Key } from "./key.tsx";
import type { ViewProps } from "./props.ts";

const MAX_INDENT = 8;

export function Keys({ address, viewer }: ViewProps) {
  return (
    <div class="columns">
      <section class={address.key && "chooser"}>
        <Search address={address} label="Search by prefix" />
        <Tree key={address.prefix ?? ""} address={address} />
      </section>
      {address.key === undefined ? (
        <p class="empty">Choose a key to see its value and its history.</p>
      ) : (
        <Key key={address.key} address={address} viewer={viewer} />
      )}
    </div>
  );
}

/** The tree of keys. It polls only the rows in view, so its cost does not grow with the number of keys or writes. */
function Tree({ address }: { readonly address: Address }) {
  const { prefix = "", key = "" } = address;
  const [levels, setLevels] = useState(() => openedTo(prefix, key));
  const [bounds, setBounds] = useState([0, 1]);
  const rows = useMemo(() => rowsOf(levels, prefix), [levels]);
  const drawn = rows.slice(...bounds);
  const unread = JSON.stringify(drawn.filter(({ child }) => child === null));
  const polled = usePoll(unread, async (signal) => {
    const reads = new Map([[prefix, ""], ...readsFor(levels, drawn)]);
    const parts = await Promise.all(
      Array.from(reads, async ([name, from]) => ({
        name,
        from,
        ...(await ask("level", { prefix: name, from }, signal)),
      })),
    );
    setLevels(
      (old) =>
        new Map(
          Array.from(old, ([name, known]) => {
            const part = parts.find((each) => each.name === name);
            return [name, part === undefined ? known : merge(known, part.from, part)];
          }),
        ),
    );
    return { isStale: parts.some(({ isStale }) => isStale) };
  });
  const toggle = (name: string): void =>
    setLevels((old) => {
      const next = new Map(old);
      return next.delete(name) ? next : next.set(name, UNREAD);
    });
  if (polled.data === undefined) return <Notices of={polled} />;
  return (
    <>
      <Notices of={polled} />
      {rows.length === 0 ? (
        <p class="empty">There are no keys here.</p>
      ) : (
        <LongList
          label="Keys"
          items={rows}
          onDraw={setBounds}
          keyOf={({ depth, parent, child }) => `${depth} ${child ? child.name : `${parent} more`}`}
        >
          {(row) => <Branch row={row} address={address} isOpen={levels.has(row.child?.name ?? "")} toggle={toggle} />}
        </LongList>
      )}
      <p class="hint">{count(levels.get(prefix)?.keys ?? 0, "key")}</p>
    </>
  );
}

interface BranchProps {
  readonly row: TreeRow;
  readonly address: Address;
  readonly isOpen: boolean;
  readonly toggle: (name: string) => void;
}

function Branch({ row: { child, parent, depth }, address: { prefix = "", key }, isOpen, toggle }: BranchProps) {
  const style = { paddingLeft: `${1.75 + Math.min(depth, MAX_INDENT)}rem` };
  if (child === null)
    return (
      <span class="row hint" style={style}>
        Loading…
      </span>
    );
  const { name, isFolder, keys } = child;
  const label = <Bytes of={name.slice(parent.lastIndexOf("/") + 1) || name} />;
  return isFolder ? (
    <button class="row" style={style} aria-expanded={isOpen} onClick={() => toggle(name)}>
      {label} <small>{amount(keys)}</small>
    </button>
  ) : (
    <a class="row" style={style} href={linkTo({ view: "keys", prefix, key: name })} aria-current={name === key}>
      {label}
    </a>
  );
}
