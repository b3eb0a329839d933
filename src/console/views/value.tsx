import { useMemo } from "preact/hooks";
import { type Address, linkTo } from "../address.ts";
import type { Version, Versions } from "../answers.ts";
import { ask, usePoll } from "../api.ts";
import { diffRows, type Format, formatsOf, MAX_ROWS, valueRows } from "../../base/text/value-lines.ts";
import { count, size } from "../numbers.ts";
import { LongList } from "../parts/long-list.tsx";
import { Notices } from "../parts/notices.tsx";
import { stampText } from "../stamp-text.ts";
import { reveal } from "../../base/text/byte-text.ts";

const FORMATS = [
  ["text", "Text"],
  ["json", "JSON"],
  ["hex", "Hex"],
] as const;

interface ValueProps {
  readonly address: Address;
  readonly shown: Version;
  readonly chosen: Versions;
  readonly latest: readonly Version[];
}

/** One version of a key, or its difference from the version at the revision `address.diff`. It is fetched once. */
export function Value({ address, shown, chosen, latest }: ValueProps) {
  const previous = chosen.versions[1];
  const compared = address.diff;
  const compare = (diff: string): void => location.assign(linkTo({ ...address, diff }));
  const polled = usePoll(
    `${shown.modRevision} ${compared}`,
    async (signal) => {
      const read = async (revision: number | string): Promise<string> =>
        atob((await ask("value", { key: address.key, revision }, signal)).base64);
      const [bytes, before] = await Promise.all([read(shown.lastRevision), compared && read(compared)]);
      return { ...shown, bytes, before, formats: formatsOf(bytes) };
    },
    true,
  );
  const comparison = (
    <label class="hint">
      Compare with revision{" "}
      <input
        key={compared}
        list="versions"
        inputMode="numeric"
        defaultValue={compared ?? ""}
        onChange={({ currentTarget }) => compare(currentTarget.value)}
      />
      <datalist id="versions">
        {latest.map((each) => (
          <option value={each.lastRevision}>Version {each.version}</option>
        ))}
      </datalist>
    </label>
  );
  if (polled.data === undefined)
    return (
      <>
        <Notices of={polled} />
        {compared && comparison}
      </>
    );
  const { bytes, before, formats, version, modRevision, lease } = polled.data;
  const format = formats.find((each) => each === address.format) ?? formats[0];
  const isWithPrevious = compared === String(previous?.lastRevision);
  return (
    <>
      <p class="hint">
        Version {version} · written at revision {modRevision} · {stampText(shown)} · {size(bytes.length)}
        {lease !== null && (
          <>
            {" "}
            · <a href={linkTo({ view: "leases", id: lease, prefix: address.key ?? "" })}>lease {lease}</a>
          </>
        )}
      </p>
      <div class="choices">
        {FORMATS.filter(([each]) => formats.includes(each)).map(([each, title]) => (
          <a href={linkTo({ ...address, format: each })} aria-current={each === format}>
            {title}
          </a>
        ))}
        {previous && (
          <a
            class="apart"
            href={linkTo({ ...address, diff: isWithPrevious ? "" : String(previous.lastRevision) })}
            aria-current={isWithPrevious}
          >
            Diff with version {previous.version}
          </a>
        )}
      </div>
      {comparison}
      <Lines bytes={bytes} before={before} format={format} />
    </>
  );
}

function visible(text: string): string {
  return text.split("\t").map(reveal).join("\t");
}

function Lines({
  bytes,
  before,
  format,
}: {
  readonly bytes: string;
  readonly before: string | undefined;
  readonly format: Format;
}) {
  const rows = useMemo(
    () => (before === undefined ? valueRows(bytes, format) : diffRows(before, bytes, format)),
    [bytes, before, format],
  );
  if (rows === null) return <p class="empty">These versions are too long or too different for a diff.</p>;
  if (before === undefined && bytes === "") return <p class="empty">The value is empty.</p>;
  if (rows.length === 0)
    return (
      <p class="empty">
        {before === bytes ? "Both versions have the same value." : "Only another format shows the difference."}
      </p>
    );
  return (
    <div class="lines">
      <LongList label="Value" items={rows} rowPixels={22}>
        {({ label, text, kind, mark: [start, end] = [0, 0] }) => (
          <div class={kind}>
            <span>{label}</span>
            <bdi dir="ltr">
              {visible(text.slice(0, start))}
              {start < Math.min(end, text.length) && <mark>{visible(text.slice(start, end))}</mark>}
              {visible(text.slice(end))}
            </bdi>
          </div>
        )}
      </LongList>
      {rows.length > MAX_ROWS && (
        <p class="hint">This format stops after {count(MAX_ROWS, "line")}. Hex shows every byte.</p>
      )}
    </div>
  );
}
