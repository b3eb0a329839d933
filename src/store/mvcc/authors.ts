import { NumberPool } from "./number-pool.ts";

/** The memory of a name's entries and of its string, without the characters. */
const NAME_BYTES = 100;

/**
 * Numbers the authors of versions, so that each name is stored once. A name is freed together with the last version
 * that has it.
 */
export class Authors {
  bytes = 0;
  readonly #numbers = new Map<string, number>();
  /** Indexed by number. The number 0 stands for an unknown author. */
  readonly #names: (string | undefined)[] = [undefined];
  readonly #uses = [0];
  readonly #pool = new NumberPool();
  /** The number that `use` returned last. Most versions have the author of the one before. */
  #last = 0;

  name(number: number): string | undefined {
    return this.#names[number];
  }

  /** Counts one more version of this author, and returns its number. */
  use(name: string | undefined): number {
    if (name === undefined) return 0;
    if (this.#names[this.#last] !== name) this.#last = this.#numbers.get(name) ?? this.#add(name);
    (this.#uses[this.#last] as number) += 1;
    return this.#last;
  }

  release(number: number): void {
    const name = this.#names[number];
    if (name === undefined || --(this.#uses[number] as number) > 0) return;
    this.#numbers.delete(name);
    this.#names[number] = undefined;
    this.#pool.giveBack(number);
    this.bytes -= NAME_BYTES + name.length;
  }

  #add(name: string): number {
    const number = this.#pool.take();
    this.#numbers.set(name, number);
    this.#names[number] = name;
    this.#uses[number] = 0;
    this.bytes += NAME_BYTES + name.length;
    return number;
  }
}
