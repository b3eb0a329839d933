import type { Internals } from "../../../src/cli/test-hook.ts";

/** The code of the command that the next version adds. It does what a put does. */
const NEXT_PUT = 200;

/** Turns an encoded put into the command that only the next version knows. */
export function asNextPut(put: Uint8Array): Uint8Array {
  return withCode(put, NEXT_PUT);
}

/** Teaches this process a state version that only tests know. Returns a function that undoes it. */
export function addVersion({ BY_CODE, COMMANDS, CommandFields, STATE_VERSIONS }: Internals): () => void {
  const { newest } = STATE_VERSIONS;
  const parse = Reflect.get(CommandFields.prototype, "parse");
  Object.assign(STATE_VERSIONS, { newest: newest + 1 });
  BY_CODE[NEXT_PUT] = { ...COMMANDS.put, code: NEXT_PUT, since: newest + 1 };
  CommandFields.prototype.parse = function (bytes) {
    parse.call(this, bytes[0] === NEXT_PUT ? withCode(bytes, COMMANDS.put.code) : bytes);
  };
  return () => {
    Object.assign(STATE_VERSIONS, { newest });
    BY_CODE[NEXT_PUT] = undefined;
    CommandFields.prototype.parse = parse;
  };
}

/**
 * Makes all members of this process use the new command for the puts that `chooses` picks by their key. Returns a
 * function that undoes it.
 */
export function usePut(
  { COMMANDS, commandStart, decodeCommand, WriteAdmission }: Internals,
  chooses: (key: string) => boolean,
): () => void {
  const write = Reflect.get(WriteAdmission.prototype, "submit");
  WriteAdmission.prototype.submit = function (bytes, ...rest) {
    const start = commandStart(bytes);
    const command = bytes[start] === COMMANDS.put.code ? decodeCommand(bytes.subarray(start)) : null;
    const isChosen = command?.type === "put" && chooses(Buffer.from(command.key).toString());
    write.call(this, isChosen ? withCode(bytes, NEXT_PUT, start) : bytes, ...rest);
  };
  return () => {
    WriteAdmission.prototype.submit = write;
  };
}

function withCode(command: Uint8Array, code: number, at = 0): Uint8Array {
  const copy = Uint8Array.from(command);
  copy[at] = code;
  return copy;
}
