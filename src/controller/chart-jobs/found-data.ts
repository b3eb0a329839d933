import type { EventsV1Event } from "@kubernetes/client-node";
import { KIND, type PaxosCluster } from "../resource/paxos-cluster.ts";
import { type Job, poll } from "./poll.ts";

/** Repeats what the controller has said about old data, because few people read the Events of a good install. */
export function tellFoundData(job: Job, namespace: string, name: string): Promise<void> {
  return poll(job, async () => {
    const cluster = await job.client.get<PaxosCluster>({ kind: KIND, namespace, name });
    const fieldSelector = `regarding.uid=${cluster?.metadata.uid},reason=AdoptedData`;
    const { items } = await job.client.list<EventsV1Event>({ kind: "Event", namespace }, { fieldSelector });
    for (const { note = "" } of items) job.log(note);
    return null;
  });
}
