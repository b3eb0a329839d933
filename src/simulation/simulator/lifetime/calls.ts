import { SynodError } from "../../../base/errors/synod-error.ts";
import type { MembersView } from "../../../engine/member/peers/member-request-codec.ts";
import { slot } from "../../../paxos/ids.ts";
import type { PeerCalls } from "../../../engine/bootstrap/joiner.ts";
import { MembershipService } from "../../../engine/membership/membership-service.ts";
import type { Host, Surroundings } from "./host.ts";
import type { Membership } from "../../../engine/cluster/membership-interface.ts";

const TIMEOUT_MS = 5_000;

/** Stands in for HTTP. A request or its answer can be late or lost, and a late request still takes effect. */
function call<T>(fleet: Surroundings, from: Host, address: string, serve: (host: Host) => T | Promise<T>): Promise<T> {
  const host = fleet.hostAt(address);
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const fail = from.later(() => reject(new SynodError("SYNOD_ERR_UNREACHABLE", `Cannot reach ${address}.`)));
  fail(host?.running !== true || fleet.fails() ? fleet.delayMs() : TIMEOUT_MS);
  if (host === undefined || !from.reaches(host)) return promise;
  const answer = host.sleep(fleet.delayMs()).then(() => serve(host));
  const deliver = from.later(() => resolve(answer));
  void Promise.allSettled([answer]).then(() => deliver(fleet.delayMs()));
  return promise;
}

export function simulatedCalls(fleet: Surroundings, from: Host, to: string): PeerCalls {
  const ask = <T>(serve: (membership: Membership) => Promise<T>): Promise<T> =>
    call(fleet, from, to, (host) => serve(membershipOf(fleet, host)));
  return {
    status: () => call(fleet, from, to, (host) => host.status()),
    members: () => ask((via) => via.members()),
    add: (newMember, plan) => ask((via) => via.add(newMember, plan)),
    promote: (id, plan) => ask((via) => via.promote(id, plan)),
    remove: (id, plan) => ask((via) => via.remove(id, plan)),
  };
}

/** The real `MembershipService` of the host `via`, with `add` replaced by a version that needs no HTTP. */
export function membershipOf(fleet: Surroundings, via: Host): Membership {
  const service = new MembershipService({
    machine: "store",
    member: () => via.member,
    record: () => via.record,
    stateVersion: () => via.member.state.version,
    requiresAuthentication: () => false,
    fetch: () => Promise.reject(new Error("The simulator has no HTTP.")),
    pause: (ms) => via.sleep(ms),
  });
  service.add = async ({ address, id }, { plannedFrom = 0 }) => {
    const member = fleet.hostAt(address)?.self;
    if (member === undefined || member.id !== id) throw new SynodError("SYNOD_ERR_WRONG_MEMBER_ID");
    const request = {
      type: "change",
      change: { type: "addLearner", member },
      plannedFrom: slot(plannedFrom),
      force: false,
    } as const;
    const { configuration, configurationSlot } = await new Promise<MembersView>((resolve, reject) =>
      via.member.requestMembers(request, (answer) => (answer instanceof SynodError ? reject(answer) : resolve(answer))),
    );
    await call(fleet, via, address, (host) => host.accept({ ...via.record, configuration, configurationSlot }));
    return { ...(await service.members()), added: id };
  };
  return service;
}
