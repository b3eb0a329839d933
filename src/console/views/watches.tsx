import type { ComponentChild } from "preact";
import { linkTo } from "../address.ts";
import type { WatchedRange } from "../answers.ts";
import { useAnswer } from "../api.ts";
import { amount } from "../numbers.ts";
import { Bytes } from "../parts/bytes.tsx";
import { Notices, Warning } from "../parts/notices.tsx";
import { Table } from "../parts/table.tsx";
import { reveal } from "../../base/text/byte-text.ts";
import type { ViewProps } from "./props.ts";

export function Watches({ viewer }: ViewProps) {
  const polled = useAnswer("watches");
  const rows = polled.data?.clients.flatMap(({ client, member, count: total, ranges }) => {
    const row = (keys: ComponentChild, watches: number) => [reveal(client), keys, amount(watches), member];
    const alike = [...Map.groupBy(ranges, (range) => JSON.stringify(range)).values()];
    const listed = alike.map((same) => row(describe(same[0] as WatchedRange), same.length));
    return total > ranges.length ? [...listed, row("further watches", total - ranges.length)] : listed;
  });
  return (
    <>
      <p class="hint">
        {viewer.read.includes("")
          ? "Mirrors, locks and registrations use watches too."
          : "You see only your own watches."}
      </p>
      <Notices of={polled} />
      {polled.data?.more && <Warning text="More clients have watches than a member lists." />}
      {rows && (
        <Table label="Watches" head={["Client", "Keys", "Watches", "Member"]} rows={rows} empty="No watch is open." />
      )}
    </>
  );
}

function describe({ kind, start, end }: WatchedRange) {
  if (kind === "range")
    return (
      <>
        from <Bytes of={start} />{" "}
        {end !== null && (
          <>
            up to <Bytes of={end} />
          </>
        )}
      </>
    );
  return start === "" ? (
    "all keys"
  ) : (
    <>
      {kind}{" "}
      <a href={linkTo({ view: "keys", [kind]: start })}>
        <Bytes of={start} />
      </a>
    </>
  );
}
