import { linkTo } from "../address.ts";
import type { Versions } from "../answers.ts";
import { ask, usePoll } from "../api.ts";
import { keyCommands } from "../commands.ts";
import { Bytes } from "../parts/bytes.tsx";
import { Command } from "../parts/command.tsx";
import { Notices } from "../parts/notices.tsx";
import { stampText } from "../stamp-text.ts";
import type { ViewProps } from "./props.ts";
import { Value } from "./value.tsx";

const ENDS = {
  created: "These are all versions since the key was created.",
  compacted: "Earlier versions were compacted.",
  limit: "To see earlier versions, enter a revision.",
};

export function Key({ address, viewer }: ViewProps) {
  const { key = "", prefix = "", revision } = address;
  // Poll the key's history. The old answer stays on screen while another revision loads, so keyboard focus is kept.
  const polled = usePoll(revision ?? "", (signal) => ask("history", { key, revision }, signal));
  const { latest, chosen } = polled.data ?? {};
  const [current, shown] = [latest?.versions[0], chosen?.versions[0]];
  const commands = current && keyCommands(viewer.synod, key, current);
  return (
    <section class="details">
      <a class="back" href={linkTo({ view: "keys", prefix })}>
        Back to the keys
      </a>
      <h2>
        <Bytes of={key} />
      </h2>
      <Notices of={polled} />
      {chosen &&
        (shown ? (
          <Value address={address} shown={shown} chosen={chosen} latest={latest?.versions ?? []} />
        ) : (
          <p class="empty">{whyMissing(chosen, revision)}</p>
        ))}
      <h3>History</h3>
      {latest && current && (
        <>
          <ol class="versions">
            {latest.versions.map((each) => (
              <li key={each.modRevision}>
                <a
                  href={linkTo({ ...address, revision: each === current ? "" : String(each.lastRevision) })}
                  aria-current={each.modRevision === shown?.modRevision}
                >
                  Version {each.version} <small>{each === current ? "current" : `revision ${each.modRevision}`}</small>
                  <small>{stampText(each)}</small>
                </a>
              </li>
            ))}
          </ol>
          <p class="hint">{ENDS[latest.end]}</p>
        </>
      )}
      <label class="hint">
        Show it as of revision{" "}
        <input
          key={revision}
          type="number"
          min={1}
          placeholder="now"
          defaultValue={revision ?? ""}
          onChange={({ currentTarget }) => location.assign(linkTo({ ...address, revision: currentTarget.value }))}
        />
      </label>
      {commands && (
        <>
          <Command label="Change it" line={commands.put} />
          <Command label="Delete it" line={commands.delete} />
        </>
      )}
    </section>
  );
}

function whyMissing({ end, deletion }: Versions, revision: string | undefined): string {
  if (deletion !== undefined) return `This key was deleted at revision ${deletion.revision}: ${stampText(deletion)}.`;
  if (revision === undefined) return "This key does not exist.";
  return end === "compacted"
    ? `Revision ${revision} was compacted.`
    : `This key did not exist at revision ${revision}.`;
}
