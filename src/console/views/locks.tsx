import { useState } from "preact/hooks";
import { linkTo } from "../address.ts";
import type { Contender, Lock, WorkerGroup } from "../answers.ts";
import { useAnswer } from "../api.ts";
import { revokeCommand, scanCommand } from "../commands.ts";
import { count, duration } from "../numbers.ts";
import { Bytes } from "../parts/bytes.tsx";
import { Command } from "../parts/command.tsx";
import { Notices, Warning } from "../parts/notices.tsx";
import { Search } from "../parts/search.tsx";
import { Table } from "../parts/table.tsx";
import { tenureText } from "../tenure-text.ts";
import { reveal } from "../../base/text/byte-text.ts";
import type { ViewProps } from "./props.ts";

export function Locks({ address, viewer }: ViewProps) {
  const { prefix = "" } = address;
  const polled = useAnswer("locks", { prefix });
  const { locks, groups, more } = polled.data ?? {};
  return (
    <>
      <p class="hint">An election among your processes is a lock too. Its holder is their leader.</p>
      <Search address={address} label="Search by prefix" />
      <Notices of={polled} />
      {more && (
        <>
          <Warning text="There may be more locks. Search for a longer prefix." />
          <Command
            label="List them all"
            line={
              viewer.read.some((root) => prefix.startsWith(root)) ? scanCommand(viewer.synod, "locks", prefix) : null
            }
          />
        </>
      )}
      {locks?.length === 0 && groups?.length === 0 && !more && <p class="empty">Nobody holds a lock here.</p>}
      {locks?.map((lock) => (
        <Queue key={`${lock.limit} ${lock.name}`} lock={lock} synod={viewer.synod} />
      ))}
      {groups?.map((group) => (
        <Workers key={group.name} group={group} />
      ))}
    </>
  );
}

function Queue({ lock, synod }: { readonly lock: Lock; readonly synod: string }) {
  const { name, limit, queue, holders, waiters } = lock;
  const unlisted = holders + waiters - queue.length;
  const [chosen, choose] = useState("");
  const holder = limit === null ? queue[0] : queue.find(({ key }) => key === chosen);
  return (
    <section class="lock">
      <h2>
        <Bytes of={name} />{" "}
        {limit !== null && (
          <span class="badge">
            semaphore: {holders} of {limit} taken
          </span>
        )}{" "}
        <span class="badge">{count(waiters, "waiter")}</span>
      </h2>
      <Table
        label="Holder and waiters"
        head={["State", "Who", "Client", "Since", "Token", "Time left", "Lease"]}
        rows={queue.map((each, place) => [
          <>
            {place < holders ? <span class="badge gold">holds</span> : "waits"}
            {limit !== null && place < holders && (
              <>
                {" "}
                <button aria-pressed={each === holder} onClick={() => choose(each.key)}>
                  Free
                </button>
              </>
            )}
            {each.companions.length > 0 && (
              <>
                {" "}
                with <Names of={each.companions} />
              </>
            )}
          </>,
          <Who name={name} of={each} />,
          reveal(each.author ?? "unknown"),
          tenureText(each, place < holders),
          each.token,
          duration(each.remainingMs),
          <LeaseLink name={name} of={each} />,
        ])}
      />
      {unlisted > 0 && (
        <p class="hint">And {count(unlisted, holders > queue.length ? "more contender" : "more waiter")}.</p>
      )}
      {holder && (
        <Command
          label="Free it: end the holder's lease, with all its keys. The holder learns of that only afterward."
          line={revokeCommand(synod, holder.lease)}
        />
      )}
    </section>
  );
}

function Workers({ group: { name, workers, unowned } }: { readonly group: WorkerGroup }) {
  const partitions = workers.reduce((sum, { owned }) => sum + owned.length, unowned.length);
  return (
    <section class="workers">
      <h2>
        <Bytes of={name} /> <span class="badge">{count(partitions, "partition")}</span>{" "}
        <span class="badge">{count(workers.length, "worker")}</span>
      </h2>
      <Table
        label="Workers and their partitions"
        head={["Who", "Owns", "Partitions", "Time left", "Lease"]}
        rows={workers.map((each) => [
          <Who name={name} of={each} />,
          each.owned.length,
          <>
            <Names of={each.owned} />
            {each.awaited.length > 0 && (
              <div class="hint">
                Waits for <Names of={each.awaited} />
              </div>
            )}
          </>,
          duration(each.remainingMs),
          <LeaseLink name={name} of={each} />,
        ])}
      />
      {unowned.length > 0 && (
        <p>
          Without an owner: <Names of={unowned} />
        </p>
      )}
    </section>
  );
}

interface ContenderProps {
  readonly name: string;
  readonly of: Contender;
}

function Who({ name, of: { key, value } }: ContenderProps) {
  return (
    <a class="wraps" href={linkTo({ view: "keys", prefix: `${name}/`, key })}>
      {value ? <Bytes of={value} /> : "see its key"}
    </a>
  );
}

function LeaseLink({ name, of: { lease } }: ContenderProps) {
  return (
    <a href={linkTo({ view: "leases", prefix: `${name}/`, id: lease })}>
      <code>{lease}</code>
    </a>
  );
}

function Names({ of: names }: { readonly of: readonly string[] }) {
  return (
    <span class="wraps">
      {names.map((name, index) => (
        <>
          {index > 0 && ", "}
          <Bytes of={name} />
        </>
      ))}
    </span>
  );
}
