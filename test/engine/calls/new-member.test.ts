import { expect, it } from "vitest";
import { askNewMember, sendBootstrapRecord } from "../../../src/engine/calls/new-member.ts";
import { scenarioConfiguration, memberIdOf } from "../../../src/simulation/scenario/names.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";

it("reports an unknown outcome if an added member does not confirm its record in time", async () => {
  let calls = 0;
  const fetch = (): Promise<Response> => {
    calls += 1;
    return Promise.reject(new TypeError("fetch failed"));
  };
  const bootstrap = {
    cluster: "c".repeat(32),
    origin: bootstrappedAt(0),
    configuration: scenarioConfiguration(3),
    configurationSlot: slot(7),
  };
  await expect(sendBootstrapRecord(fetch, "http://h:1", memberIdOf(4), bootstrap)).rejects.toMatchObject({
    code: "SYNOD_ERR_CHANGE_UNKNOWN",
    message: expect.stringContaining("Try again: it will not be added twice.") as string,
  });
  expect(calls).toBe(3);
});

it("quotes the error of an added member that cannot store its record", async () => {
  const bootstrap = {
    cluster: "c".repeat(32),
    origin: bootstrappedAt(0),
    configuration: scenarioConfiguration(3),
    configurationSlot: slot(7),
  };
  const fetch = (_: string, { method }: RequestInit): Promise<Response> =>
    Promise.resolve(
      method === "GET"
        ? Response.json({ name: "n4", id: memberIdOf(4), cluster: null, machine: "store", newestStateVersion: 1 })
        : Response.json({ code: "SYNOD_ERR_NO_SPACE", message: "This member's disk is full" }, { status: 507 }),
    );
  await expect(sendBootstrapRecord(fetch, "http://h:1", memberIdOf(4), bootstrap)).rejects.toMatchObject({
    code: "SYNOD_ERR_CHANGE_UNKNOWN",
    message:
      "The member was added, but has not confirmed it: http://h:1 answers SYNOD_ERR_NO_SPACE: This member's disk is full. Try again: it will not be added twice.",
  });
});

it("refuses a new member whose release does not understand the state", async () => {
  const reports = (newestStateVersion: number) => (): Promise<Response> =>
    Promise.resolve(
      Response.json({ name: "n4", id: memberIdOf(4), cluster: null, machine: "store", newestStateVersion }),
    );
  const ask = (fetch: () => Promise<Response>, stateVersion: number): Promise<unknown> =>
    askNewMember(fetch, "http://h:1", "c".repeat(32), null, stateVersion, "store");
  await expect(ask(reports(1), 2)).rejects.toMatchObject({ code: "SYNOD_ERR_VERSION" });
  await expect(ask(reports(1), 1)).resolves.toMatchObject({ name: "n4", machine: "store", newestStateVersion: 1 });
  await expect(ask(reports(2), 2)).resolves.toMatchObject({ newestStateVersion: 2 });
});

it("refuses a new member whose name no member can have, because the name would go into the log", async () => {
  const identity = {
    name: "n".repeat(70_000),
    id: memberIdOf(4),
    cluster: null,
    machine: "store",
    newestStateVersion: 1,
  };
  const asked = askNewMember(async () => Response.json(identity), "http://h:1", "c".repeat(32), null, 1, "store");
  await expect(asked.then(() => "accepted")).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
});
