import type { Client, HeldLock, LockOptions } from "../../src/index.ts";

/** Takes a lock, and keeps it until `release`, even after a loss. `release` settles as `withLock` does. */
export function holdLock<V>(
  client: Client<V>,
  name: string,
  options: LockOptions = {},
): Promise<HeldLock<V> & { readonly release: () => Promise<void> }> {
  const { promise: released, resolve: letGo } = Promise.withResolvers<void>();
  return new Promise((resolve, reject) => {
    const release = (): Promise<void> => {
      letGo();
      return call;
    };
    const hold = (lock: HeldLock<V>): Promise<void> => {
      // Otherwise `close` would wait for this function.
      lock.signal.addEventListener("abort", () => lock.signal.reason?.code === "SYNOD_ERR_CLOSED" && letGo());
      resolve(Object.assign(lock, { release }));
      return released;
    };
    const call = client.withLock(name, hold, options);
    call.catch(reject);
  });
}
