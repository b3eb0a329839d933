import { SynodError } from "../../../base/errors/synod-error.ts";
import { allMembers } from "../../../paxos/configuration.ts";
import type { BootstrapRecord, Identity } from "../../storage/interface.ts";

/**
 * Throws `SYNOD_ERR_WRONG_MEMBER_ID` unless the bootstrap record contains this member's id. The name is not enough: a
 * member that lost its disk comes back as a new member with the same name (rule 13, lost disk, new member).
 */
export function checkNamed(bootstrap: BootstrapRecord, identity: Identity): void {
  const named = allMembers(bootstrap.configuration).some(({ id: memberId }) => memberId === identity.id);
  if (!named)
    throw new SynodError(
      "SYNOD_ERR_WRONG_MEMBER_ID",
      "The bootstrap record does not contain this member's id. Nothing was changed.",
    );
}
