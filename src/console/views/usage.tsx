import { useState } from "preact/hooks";
import { linkTo } from "../address.ts";
import type { Size } from "../answers.ts";
import { useAnswer } from "../api.ts";
import { scanCommand } from "../commands.ts";
import { amount, count, size } from "../numbers.ts";
import { Bytes } from "../parts/bytes.tsx";
import { Command } from "../parts/command.tsx";
import { Notices, Warning } from "../parts/notices.tsx";
import { Search } from "../parts/search.tsx";
import { Table } from "../parts/table.tsx";
import { reveal } from "../../base/text/byte-text.ts";
import type { ViewProps } from "./props.ts";

const MAX_FOLDERS = 100;
const MAX_CLIENTS = 100;

export function Usage({ address, viewer }: ViewProps) {
  const [round, setRound] = useState(0);
  return (
    <div class="columns even">
      <section>
        <h2>By prefix</h2>
        <div class="choices">
          <Search address={address} label="Look inside a prefix" />
          <button onClick={() => setRound(round + 1)}>Measure again</button>
        </div>
        <ByPrefix key={round} address={address} viewer={viewer} />
      </section>
      <section>
        <h2>By client</h2>
        {viewer.read.includes("") ? <ByClient /> : <p class="empty">This needs permission to read all keys.</p>}
      </section>
    </div>
  );
}

/** The space used by each folder. It is fetched once and not polled, because measuring it reads values. */
function ByPrefix({ address: { prefix = "" }, viewer }: ViewProps) {
  const polled = useAnswer("space", { prefix }, true);
  if (polled.data === undefined) return <Notices of={polled} />;
  const { folders, others, unread } = polled.data;
  const total = folders.reduce((sum, { bytes }) => sum + bytes, others.bytes);
  const cells = ({ keys, bytes, isEstimate }: Size) => [
    amount(keys),
    `${isEstimate ? "≈ " : ""}${size(bytes)}`,
    <meter aria-label="Share" max={total} value={bytes} />,
  ];
  const rows = [
    ...folders.slice(0, MAX_FOLDERS).map((folder) => [
      <a href={linkTo({ view: "usage", prefix: folder.name })}>
        <Bytes of={folder.name} />
      </a>,
      ...cells(folder),
    ]),
    ...(others.keys > 0 ? [["other keys", ...cells(others)]] : []),
  ];
  return (
    <>
      <Notices of={polled} />
      {unread > 0 && <Warning text={`This leaves out the last ${count(unread, "key")}, to spare the cluster.`} />}
      <Table
        label="Usage by prefix"
        head={["Prefix", "Keys", "Size", "Share"]}
        rows={rows}
        empty="There are no keys here."
      />
      {folders.length > MAX_FOLDERS && <p class="hint">And {count(folders.length - MAX_FOLDERS, "smaller one")}.</p>}
      {folders.some(({ isEstimate }) => isEstimate) && (
        <p class="hint">≈ marks an estimate from the first keys of a prefix.</p>
      )}
      {viewer.read.some((root) => prefix.startsWith(root)) && (
        <Command label="Read every key for exact sizes" line={scanCommand(viewer.synod, "usage", prefix)} />
      )}
    </>
  );
}

function ByClient() {
  const polled = useAnswer("load");
  const rows = polled.data?.clients
    .slice(0, MAX_CLIENTS)
    .map(({ client, reads, writes, writtenBytes, watches }) => [
      reveal(client),
      amount(reads),
      amount(writes),
      size(writtenBytes),
      amount(watches),
    ]);
  return (
    <>
      <p class="hint">The busiest clients, per second. The reads of this console count too.</p>
      <Notices of={polled} />
      {rows && (
        <Table
          label="Usage by client"
          head={["Client", "Reads", "Writes", "Written", "New watches"]}
          rows={rows}
          empty="No client is sending requests."
        />
      )}
    </>
  );
}
