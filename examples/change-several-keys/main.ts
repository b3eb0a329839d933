import { SynodClient } from "synod";

await using synod = new SynodClient();
const client = synod.json<number>();

/** Creates the accounts, unless another process has done it. */
await client.transaction({
  if: [{ prefix: "accounts/", exists: false }],
  then: [
    { put: "accounts/anna", value: 100 },
    { put: "accounts/ben", value: 100 },
  ],
});

/** Moves money from one account to another. Nobody ever sees only half of it. */
async function transfer(from: string, to: string, amount: number): Promise<boolean> {
  for (;;) {
    const [source, target] = await Promise.all([client.get(from), client.get(to)]);
    if (source === null || target === null) return false;
    const left = source.value - amount;
    if (left < 0) return false;
    const { succeeded } = await client.transaction({
      if: [
        { key: from, modRevision: source.modRevision },
        { key: to, modRevision: target.modRevision },
      ],
      then: [
        { put: from, value: left },
        { put: to, value: target.value + amount },
      ],
    });
    // Otherwise somebody else has changed one of the accounts meanwhile.
    if (succeeded) return true;
  }
}

for (let round = 0; round < 50; round++) {
  await Promise.all([transfer("accounts/anna", "accounts/ben", 7), transfer("accounts/ben", "accounts/anna", 5)]);
}
for await (const { key, value } of client.list("accounts/")) console.log(`${key} has ${value}.`);
