import { badRequest } from "../../base/input/checks.ts";
import type { NodeOptions } from "../../server/process/start.ts";
import type { Given } from "./given.ts";

/** How etcd's clients may change the members. */
export function memberOptions(given: Given): Partial<NodeOptions> {
  const maxLearners = given.number("max-learners") ?? 1;
  if (maxLearners < 0) throw badRequest("--max-learners must not be negative.");
  const peerUrls = given.list("initial-advertise-peer-urls") ?? [];
  return {
    etcdMembers: { peerUrls, maxLearners, strictReconfigCheck: given.boolean("strict-reconfig-check") ?? true },
  };
}
