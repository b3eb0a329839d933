import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { KubeClient } from "../../../src/controller/kube/client.ts";
import { EventRecorder, type EventText } from "../../../src/controller/kube/event-recorder.ts";
import { FakeApiServer } from "../../support/fake-api-server.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const EVENTS = "/apis/events.k8s.io/v1/namespaces/n/events";
const ABOUT = { apiVersion: "synod.dev/v1alpha1", kind: "PaxosCluster", namespace: "n", name: "x", uid: "u" };
const TEXT: EventText = {
  type: "Normal",
  reason: "Reconciled",
  action: "Promote",
  message: "Promoted x-3 to voter",
};

describe("the event recorder", () => {
  let server: FakeApiServer;
  let clock: ManualClock;
  let recorder: EventRecorder;
  let errors: unknown[];
  beforeEach(async () => {
    server = await FakeApiServer.start();
    clock = new ManualClock();
    errors = [];
    recorder = new EventRecorder({
      client: new KubeClient(server.config),
      clock,
      identity: "me",
      onError: (error) => errors.push(error),
    });
  });
  afterEach(() => server.close());

  const events = (): Record<string, unknown>[] =>
    [...server.objects].filter(([key]) => key.startsWith(EVENTS)).map(([, event]) => event);

  it("writes one Event for something that happened once, and none after Kubernetes has deleted it", async () => {
    const text = { ...TEXT, once: { id: "a", atMs: clock.wallMs() } };
    recorder.record(ABOUT, text);
    recorder.record(ABOUT, text);
    recorder.record(ABOUT, { ...TEXT, once: { id: "b", atMs: clock.wallMs() - 3_600_000 } });
    await recorder.flush();
    expect(events()).toHaveLength(1);
    expect(events()[0]).not.toHaveProperty("series");
    expect(errors).toEqual([]);
  });

  it("writes Events that kubectl describe shows, with the object's uid and valid times", async () => {
    recorder.record(ABOUT, TEXT);
    await recorder.flush();
    expect(events()).toMatchObject([
      {
        regarding: { uid: "u", kind: "PaxosCluster" },
        reason: "Reconciled",
        action: "Promote",
        type: "Normal",
        note: "Promoted x-3 to voter",
        reportingController: "synod.dev/controller",
        reportingInstance: "me",
        eventTime: expect.stringMatching(/\.\d{6}Z$/) as string,
      },
    ]);
  });

  it("counts repeated Events as a series", async () => {
    for (let time = 0; time < 3; time++) {
      recorder.record(ABOUT, TEXT);
      await recorder.flush();
      clock.advance(60_000);
    }
    expect(events()).toMatchObject([{ series: { count: 3 } }]);
  });

  it("writes a new Event for another message or object, and after ten minutes", async () => {
    recorder.record(ABOUT, TEXT);
    recorder.record(ABOUT, { ...TEXT, message: "Promoted x-4 to voter" });
    recorder.record({ ...ABOUT, uid: "v" }, TEXT);
    await recorder.flush();
    clock.advance(600_000);
    recorder.record(ABOUT, TEXT);
    await recorder.flush();
    expect(server.writes.map(({ method }) => method)).toEqual(["POST", "POST", "POST", "POST"]);
  });

  it("drops Events that cannot be written and those beyond its limit, without throwing", async () => {
    server.fault = () => ({ status: 403 });
    for (let index = 0; index < 200; index++) recorder.record(ABOUT, { ...TEXT, message: String(index) });
    await recorder.flush();
    expect(errors).toHaveLength(64);
    expect(server.requests).toHaveLength(64);
  });

  it("writes the Events of a namespace while another one floods it", async () => {
    for (let index = 0; index < 2_000; index++)
      recorder.record({ ...ABOUT, namespace: "evil", uid: String(index) }, TEXT);
    recorder.record(ABOUT, TEXT);
    await recorder.flush();
    expect(server.writes.filter(({ path }) => path === EVENTS)).toHaveLength(1);
  });
});
