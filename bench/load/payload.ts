import { randomBytes } from "node:crypto";
import { KEY_SPACE, VALUE_BYTES } from "../workloads.ts";

const SERIAL_DIGITS = 12;
const FILLER = randomText(VALUE_BYTES - SERIAL_DIGITS);

/** The name of a key, always 8 characters. */
export function keyName(index: number): string {
  return `k${String(index).padStart(7, "0")}`;
}

export function randomText(length: number): string {
  return randomBytes(length).toString("base64").slice(0, length);
}

/** A value that starts with a number, by which the benchmark recognizes the write. */
export function numberedValue(serial: number): string {
  return String(serial).padStart(SERIAL_DIGITS, "0") + FILLER;
}

export function serialOf(value: string): number {
  return Number(value.slice(0, SERIAL_DIGITS));
}

/** Draws random keys with xorshift32: fast, evenly distributed, and the same sequence in every run. */
export class KeyDraw {
  #state = 0x2545f491;

  next(): number {
    let state = this.#state;
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    this.#state = state;
    return (state >>> 0) % KEY_SPACE;
  }
}
