import type { ServerResponse } from "node:http";

/**
 * Resolves once the operating system has accepted the bytes, so the buffer can be reused. Resolves with false if they
 * cannot be written.
 */
export function written(response: ServerResponse, bytes: Uint8Array): Promise<boolean> {
  if (response.destroyed) return Promise.resolve(false);
  return new Promise((resolve) => {
    const closed = (): void => resolve(false);
    response.once("close", closed);
    response.write(bytes, (error) => {
      response.off("close", closed);
      resolve(error === null || error === undefined);
    });
  });
}
