import type { SecureClientSessionOptions } from "node:http2";
import { onTestFinished } from "vitest";
import { GrpcClient } from "../../harness/etcd/grpc-client.ts";

export const DENIED = "7 etcdserver: permission denied";
export const NO_USER = "3 etcdserver: user name is empty";
export const INVALID_TOKEN = "16 etcdserver: invalid auth token";
export const OWN = { key: Buffer.from("a/1") };
export const FOREIGN = { key: Buffer.from("b") };

export function connect(url = "", tls: SecureClientSessionOptions = {}): GrpcClient {
  const client = new GrpcClient(url, tls);
  onTestFinished(() => client.close());
  return client;
}

/** Enables authentication. Alice may use the prefix a/. Each user's password is its name. */
export async function protect(client: GrpcClient): Promise<void> {
  for (const name of ["root", "alice"]) {
    await client.call("Auth/UserAdd", { name, password: name });
    await client.call("Auth/RoleAdd", { name });
    await client.call("Auth/UserGrantRole", { user: name, role: name });
  }
  const perm = { permType: 2, key: Buffer.from("a/"), range_end: Buffer.from("a0") };
  await client.call("Auth/RoleGrantPermission", { name: "alice", perm });
  await client.call("Auth/AuthEnable");
}

export async function logIn(client: GrpcClient, name: string, password = name): Promise<{ token: string }> {
  const { token } = await client.call("Auth/Authenticate", { name, password });
  return { token };
}
