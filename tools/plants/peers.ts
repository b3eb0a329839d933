import type { Plant } from "./plant.ts";

const PRECONDITIONS = "engine/bootstrap/preconditions.ts";
const JOINER = "engine/bootstrap/joiner.ts";
const REPLACEMENT = "engine/bootstrap/replacement.ts";
/** The calls of former peers would stop such a bootstrap too. */
const NO_CALLS = {
  file: JOINER,
  replace: "this.#callers.size < MAX_MEMBERS",
  by: "this.#callers.size < MAX_MEMBERS && this.#parts.peers.length === 1",
};
/** While an initial member listens, most saves of its earlier record end. */
const NO_LISTENING = { file: JOINER, replace: "listenMs > 0", by: "listenMs > 0 && this.#parts.peers.length === 1" };

/** Rule 13a: members with a list of peers. These bugs run in the simulation of a lifetime. */
export const PEERS: readonly Plant[] = [
  {
    name: "bootstraps-without-all",
    rule: "13a",
    mistake: "Members bootstrap a cluster although a listed one does not answer.",
    patches: [
      NO_CALLS,
      {
        file: PRECONDITIONS,
        replace: "return [...missing, ...objections];",
        by: "return answers.length > missing.length ? objections : [...missing];",
      },
    ],
  },
  {
    name: "bootstraps-beside-data",
    rule: "13a",
    mistake: "The first member bootstraps a cluster whenever it is empty itself.",
    patches: [
      NO_CALLS,
      {
        file: JOINER,
        replace: "empty && holders.length === 0",
        by: "empty && (holders.length === 0 || this.#parts.peers[0]?.name === self.name)",
      },
      {
        file: JOINER,
        replace: "!allAgree(found.answers)",
        by: "!allAgree(found.answers) && found.answers.every(({ report }) => report.cluster === null)",
      },
    ],
  },
  {
    name: "bootstrap-trusts-one-survey",
    rule: "13a",
    mistake: "The first member does not wait until the others have seen the same ids.",
    patches: [
      NO_CALLS,
      NO_LISTENING,
      { file: PRECONDITIONS, replace: "report.bootstrap?.seenEmpty.join() === ids", by: "ids.includes(report.id)" },
    ],
  },
  {
    name: "failed-save-is-forgotten",
    rule: "13a",
    mistake: "After a failed save, a member is free to take another record.",
    patches: [{ file: JOINER, replace: "this.#accepting = record;", by: "this.#accepting = null;" }],
  },
  {
    name: "lists-are-not-compared",
    rule: "13a",
    mistake: "The first member looks only at its own list.",
    patches: [
      { file: PRECONDITIONS, replace: "bootstrap.peers !== list", by: 'list === ""' },
      {
        file: PRECONDITIONS,
        replace: "report.bootstrap?.seenEmpty.join() === ids",
        by: 'ids.includes(report.bootstrap?.seenEmpty.at(-1) ?? "none")',
      },
    ],
  },
  {
    name: "existing-is-ignored",
    rule: "13a",
    mistake: "A member with --existing takes part in a bootstrap.",
    patches: [
      { file: PRECONDITIONS, replace: "if (bootstrap.existing)", by: "if (bootstrap.existing && peers.length === 0)" },
    ],
  },
  {
    name: "restarting-self-is-replaced",
    rule: "13a",
    mistake: "The old id counts as silent as soon as the leader loses contact.",
    patches: [{ file: REPLACEMENT, replace: "silentMs(id) < SILENT_MS", by: "silentMs(id) < 0" }],
  },
  {
    name: "replaces-from-anywhere",
    rule: "13a",
    mistake: "The name is enough to replace a member.",
    patches: [{ file: REPLACEMENT, replace: "address !== self.address", by: 'address === ""' }],
  },
  {
    name: "replaces-without-key",
    rule: "13a",
    mistake: "A member replaces its old self without a cluster key.",
    patches: [{ file: REPLACEMENT, replace: "if (!hasKey)", by: "if (!hasKey && members.length === 0)" }],
  },
  {
    name: "removed-member-returns",
    rule: "13a",
    mistake: "A listed member adds itself to a cluster that has no voter of its name.",
    patches: [
      {
        file: REPLACEMENT,
        replace: "if (voter === undefined)",
        by: 'if (namesakes.length === 0) return { type: "add", ...self }; if (voter === undefined)',
      },
    ],
  },
  {
    name: "lost-learner-stays",
    rule: "13a",
    mistake: "The learner of an interrupted replacement is never removed.",
    patches: [
      {
        file: "engine/membership/learner-promotion.ts",
        replace: "if (stale !== undefined)",
        by: "if (stale !== undefined && bootstrapped)",
      },
    ],
  },
];
