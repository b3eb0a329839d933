/** How much of something each owner holds. */
export class OwnerCounts {
  readonly #amounts = new Map<string, number>();

  of(owner: string): number {
    return this.#amounts.get(owner) ?? 0;
  }

  add(owner: string, change: number): void {
    const amount = this.of(owner) + change;
    if (amount === 0) this.#amounts.delete(owner);
    else this.#amounts.set(owner, amount);
  }

  /** The owner that holds most. The name breaks a tie, because the order of the map differs after a restore. */
  get largest(): string {
    return this.largestExcept(null);
  }

  /** Like `largest`, but it skips one owner. The name is empty if no other owner holds anything. */
  largestExcept(skipped: string | null): string {
    let [name, most] = ["", 0];
    for (const [owner, amount] of this.#amounts)
      if (owner !== skipped && (amount > most || (amount === most && owner < name))) [name, most] = [owner, amount];
    return name;
  }
}
