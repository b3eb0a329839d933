import { refusalError } from "../../api/refusal.ts";
import type { Service } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type Command, encodeCommand, validateCommand } from "../../store/commands.ts";
import type { Result } from "../../store/results.ts";

/** Encodes a client's command. Throws if it is invalid. */
export function encode(command: Command): Uint8Array {
  const bytes = encodeCommand(command);
  validateCommand(bytes);
  return bytes;
}

/** Resolves with the result of a command; rejects with the error if it was refused. */
export function write<T extends Result["type"]>(
  service: Service,
  bytes: Uint8Array,
  _expected: T,
): Promise<Result & { readonly type: T }> {
  return new Promise((resolve, reject) => {
    service.write(bytes, (outcome) => {
      if (outcome instanceof SynodError) reject(outcome);
      else if (outcome.type === "refused") reject(refusalError(outcome));
      else resolve(outcome as Result & { readonly type: T });
    });
  });
}
