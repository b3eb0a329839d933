/** Why the user table rejects a request. The index is part of the checksum and of messages, so only append. */
export const DENIALS = [
  "noUser",
  "stalePrincipal",
  "permissionDenied",
  "notEnabled",
  "noRootUser",
  "noRootRole",
  "userExists",
  "userNotFound",
  "emptyRole",
  "roleExists",
  "roleNotFound",
  "roleNotGranted",
  "permissionNotGranted",
  "invalidChange",
  "tableFull",
] as const;

export type Denial = (typeof DENIALS)[number];
