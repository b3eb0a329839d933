import { describe, expect, it } from "vitest";
import { Relocation } from "../../../src/server/process/relocation.ts";

const at = (pod: string, place: string): string => `${pod}.synod-members.${place}:7400`;
const FORMER = "prod.svc.corp.test";
const HERE = "staging.svc.corp.test";
const inPod = (): Relocation => new Relocation([HERE, "svc.corp.test", "corp.test"]);

describe("the address of a peer in the configuration", () => {
  it.each([
    ["another namespace", FORMER],
    ["another DNS domain", "staging.svc.cluster.local"],
  ])("is corrected if the members have moved from %s", (_from, former) => {
    expect(inPod().correct(at("synod-1", former), at("synod-0", former))).toBe(at("synod-1", HERE));
  });

  it("is corrected even if the configuration has only this member's new address so far, and after a restart", () => {
    expect(inPod().correct(at("synod-1", FORMER), at("synod-0", HERE))).toBe(at("synod-1", HERE));
    expect(inPod().correct(at("synod-1", HERE), at("synod-0", HERE))).toBe(at("synod-1", HERE));
  });

  it.each([
    ["the peer belongs to another Service", "other-1.other-members.prod.svc.corp.test:7400", at("synod-0", HERE)],
    ["the peer was elsewhere", "10.0.0.7:7400", at("synod-0", FORMER)],
    ["the member was elsewhere", at("synod-1", FORMER), "10.0.0.7:7400"],
    ["the member is not in the configuration", at("synod-1", FORMER), null],
  ])("stays as it is if %s", (_why, peer, own) => {
    expect(inPod().correct(peer, own)).toBe(peer);
  });

  it("stays as it is outside of Kubernetes", () => {
    const relocation = new Relocation(["example.com"]);
    expect(relocation.correct(at("synod-1", FORMER), at("synod-0", FORMER))).toBe(at("synod-1", FORMER));
  });
});
