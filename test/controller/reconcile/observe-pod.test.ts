import type { V1ContainerState } from "@kubernetes/client-node";
import { expect, it } from "vitest";
import { observePod } from "../../../src/controller/reconcile/observe-objects.ts";

const START = new Date("2027-01-15T08:00:00Z");

it.for<[string, V1ContainerState, number]>([
  ["a running container", { running: { startedAt: START } }, START.getTime()],
  ["a time that is still JSON", JSON.parse(JSON.stringify({ running: { startedAt: START } })), START.getTime()],
  ["a container that has ended", { terminated: { exitCode: 1, startedAt: START } }, 0],
])("observes the start of %s", ([, state, startedMs]) => {
  const container = { name: "synod", image: "", imageID: "", ready: false, restartCount: 0, state };
  const pod = { metadata: { name: "demo-0", uid: "1" }, status: { containerStatuses: [container] } };
  expect(observePod("demo", pod)).toMatchObject([{ startedMs }]);
});
