import { SynodError } from "../../../base/errors/synod-error.ts";
import type { Context } from "../context.ts";

/** The error for a command that the state version does not support yet. It names the members to wait for. */
export function tooNewError({ machine, newestVersion, state, others, peers }: Context): SynodError {
  if (newestVersion === state.version && newestVersion < machine.versions.newest)
    return new SynodError(
      "SYNOD_ERR_UPDATING",
      "The setting holdStateVersion keeps the cluster's state at an earlier version, which does not support this request. Nothing was changed. Remove that setting first.",
    );
  const awaited = others.filter(({ id }) => (peers.versionOf(id) ?? 0) <= state.version);
  if (awaited.length === 0) return new SynodError("SYNOD_ERR_UPDATING");
  const names = awaited.map(({ name }) => name).join(", ");
  return new SynodError(
    "SYNOD_ERR_UPDATING",
    `The cluster cannot do this until all members run a release that supports it. Waiting for ${names}: update or start them, or remove them from the cluster. Nothing was changed.`,
  );
}
