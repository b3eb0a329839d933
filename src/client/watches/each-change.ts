/**
 * Iterates over the items of all lists, one by one. An async generator would do the same, but takes several turns of
 * the microtask queue for each item. That would be most of the work of a busy watch.
 */
export function eachOf<T>(
  lists: AsyncGenerator<Iterable<T>, void>,
  signal?: AbortSignal,
): AsyncIterableIterator<T, void> {
  let items: Iterator<T> = [].values();
  /** The item that was read ahead to check that a list is not empty, until the caller takes it. */
  let first: IteratorResult<T> | null = null;
  /** The pending search for the next non-empty list, or null if no search is running. */
  let search: Promise<boolean> | null = null;

  async function findItems(): Promise<boolean> {
    try {
      for (;;) {
        const { value, done } = await lists.next();
        if (done === true) return false;
        items = value[Symbol.iterator]();
        first = items.next();
        if (first.done !== true) return true;
      }
    } finally {
      search = null;
    }
  }

  function takeItem(): Promise<IteratorResult<T, void>> {
    if (search === null) {
      const item = first ?? items.next();
      first = null;
      if (item.done !== true) return signal?.aborted === true ? finish() : Promise.resolve(item);
    }
    search ??= findItems();
    return search.then((found) => (found ? takeItem() : { value: undefined, done: true }));
  }

  async function finish(): Promise<IteratorResult<T, void>> {
    items = [].values();
    first = null;
    await lists.return();
    return { value: undefined, done: true };
  }

  const iterator = { next: takeItem, return: finish, [Symbol.asyncIterator]: () => iterator };
  return iterator;
}
