// client.long.test.ts runs this in each runtime, after a line that imports or requires the package.
async function main({ endpoints, ca, otherCa, token, plain, name }) {
  const timeoutMs = 60_000;
  const codeWith = (credentials, timeoutMs) =>
    new SynodClient({ endpoints, credentials, timeoutMs })
      .get("a")
      .catch((error) => error instanceof SynodError && error.code);
  const seen = { wrongToken: await codeWith({ ca, token: "wrong" }, timeoutMs) };

  {
    await using suspicious = new SynodClient({ endpoints, credentials: { ca: otherCa, token }, timeoutMs });
    seen.wrongCa = await new Promise((resolve) => {
      suspicious.on("disconnected", (error) => resolve(error.message));
      suspicious.get("a").then(resolve, resolve);
    });
  }

  const withoutTls = new SynodClient({ endpoints: plain, timeoutMs }).bytes();
  await withoutTls.put(name, new Uint8Array(1_000_000).fill(7));
  seen.sum = (await withoutTls.get(name)).value.reduce((sum, byte) => sum + byte);

  const connection = new SynodClient({ endpoints, credentials: { ca, token }, timeoutMs });
  const client = connection.namespace(`${name}/`).json();
  const watch = client.watch("count");
  await watch.begun;
  const countAcrossFailover = async ({ client }) => {
    await client.put("count", 1);
    const disconnected = new Promise((resolve) => connection.on("disconnected", resolve));
    console.log(`kill ${(await connection.status()).name}`);
    await disconnected;
    await client.update("count", (count) => count + 1);
    return client;
  };
  const fenced = await client.withLock("lock", countAcrossFailover, { ttlMs: 120_000 });
  seen.afterRelease = await fenced.put("count", 9).catch((error) => error.code);
  await client.whileLeading("leader", ({ client }) => client.put("count", 3));

  seen.watched = [];
  for await (const { value } of watch) if (seen.watched.push(value) === 3) break;
  using mirror = await client.mirror("count");
  seen.mirrored = mirror.get("count");
  {
    await using lease = await connection.keepLease();
    await client.put("leased", 1, { lease: lease.id });
  }
  seen.afterLease = await client.get("leased");
  // Three clients stay open, and the process must end all the same.
  console.log(JSON.stringify(seen));
}

main(JSON.parse(process.argv[2]));
