import { SynodClient } from "synod";

await using client = new SynodClient();

// A transaction has up to 128 steps.
for (let first = 0; first < 1_000; first += 100) {
  const orders = Array.from({ length: 100 }, (_, index) => `orders/${String(first + index).padStart(4, "0")}`);
  await client.transaction({ then: orders.map((put) => ({ put, value: "open" })) });
}

let open = 0;
for await (const { value } of client.list("orders/")) {
  // The loop still gets the last order, although it is gone now.
  if (open === 0) await client.delete("orders/0999");
  if (value === "open") open += 1;
}
console.log(`There were ${open} orders. Now there are ${(await client.range("orders/")).count}.`);
