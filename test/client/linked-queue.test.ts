import { expect, it } from "vitest";
import { LinkedQueue } from "../../src/client/linked-queue.ts";

const ITEMS = [{ name: "a" }, { name: "b" }, { name: "c" }];

it.each([0, 1, 2])("keeps the order of the others when item %i leaves", (index) => {
  const queue = new LinkedQueue();
  ITEMS.map((item) => queue.add(item))[index]?.leave();
  const last = { name: "d" };
  queue.add(last);
  expect(queue.toArray()).toEqual([...ITEMS.toSpliced(index, 1), last]);
});

it("ignores an item that leaves again after its neighbour has left", () => {
  const queue = new LinkedQueue();
  const [first] = ITEMS.map((item) => queue.add(item));
  expect([queue.shift(), queue.shift()]).toEqual(ITEMS.slice(0, 2));
  first?.leave();
  expect(queue.toArray()).toEqual(ITEMS.slice(2));
});

it("has no first item once it is empty, and can be used again", () => {
  const queue = new LinkedQueue();
  for (const item of ITEMS) {
    expect([queue.first, queue.shift()]).toEqual([null, null]);
    queue.add(item);
    expect([queue.first, queue.shift()]).toEqual([item, item]);
  }
});
