export const AUTH = `
enum PermissionType { READ = 0; WRITE = 1; READWRITE = 2; }
message Permission { PermissionType permType = 1; bytes key = 2; bytes range_end = 3; }
message UserAddOptions { bool no_password = 1; }
message NameRequest { string name = 1; }
message RoleRequest { string role = 1; }
message PasswordRequest { string name = 1; string password = 2; }
message AuthenticateRequest { string name = 1; string password = 2; }
message UserAddRequest { string name = 1; string password = 2; UserAddOptions options = 3; }
message GrantRoleRequest { string user = 1; string role = 2; }
message RevokeRoleRequest { string name = 1; string role = 2; }
message GrantPermissionRequest { string name = 1; Permission perm = 2; }
message RevokePermissionRequest { string role = 1; bytes key = 2; bytes range_end = 3; }
message AuthStatusResponse { ResponseHeader header = 1; bool enabled = 2; uint64 authRevision = 3; }
message AuthenticateResponse { ResponseHeader header = 1; string token = 2; }
message UsersResponse { ResponseHeader header = 1; repeated string users = 2; }
message RolesResponse { ResponseHeader header = 1; repeated string roles = 2; }
message PermissionsResponse { ResponseHeader header = 1; repeated Permission perm = 2; }
`;

export interface NameRequest {
  readonly name: string;
}

export interface RoleRequest {
  readonly role: string;
}

export interface PasswordRequest extends NameRequest {
  readonly password: string;
}

export interface UserAddRequest extends PasswordRequest {
  readonly options: { readonly no_password: boolean } | null;
}

export interface PermissionRange {
  readonly key: Uint8Array;
  readonly range_end: Uint8Array;
}

export interface GrantPermissionRequest extends NameRequest {
  readonly perm: (PermissionRange & { readonly permType: number }) | null;
}
