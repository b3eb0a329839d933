import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { disableNeedlessEc2Metadata } from "../../../src/backup/files/bucket-settings.ts";
import { MAIN } from "../../harness/paths.ts";
import { Program } from "../../harness/program.ts";
import { startApi } from "../../server/http/fixture.ts";
import { serve } from "../../support/serve.ts";
import { FakeBucket, refuse } from "./fake-bucket.ts";

const regionsOf = ({ signatures }: FakeBucket): unknown[] => signatures.map((header) => header.split("/")[2]);

describe("the region", () => {
  const CONFIG = "[default]\nregion = eu-west-1\n[profile work]\nregion = eu-west-2\n";
  const KEYS = "aws_access_key_id = a\naws_secret_access_key = b\n";

  it.each([
    ["us-east-1", "", {}],
    ["eu-west-1", CONFIG, {}],
    ["eu-west-2", CONFIG + KEYS, { AWS_PROFILE: "work" }],
    ["eu-west-3", CONFIG, { AWS_DEFAULT_REGION: "eu-west-3" }],
    ["auto", CONFIG, { AWS_REGION: "auto", AWS_DEFAULT_REGION: "eu-west-3" }],
  ])("is %s with the file %j and the variables %j", async (region, config, variables) => {
    const fake = await FakeBucket.start();
    writeFileSync(join(fake.home, "config"), config);
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    await fake.open().list();
    expect(regionsOf(fake)).toEqual([region]);
  });

  it.each([
    ["ap-south-1", undefined],
    ["us-east-1", "tester"],
  ])("is %s on an EC2 instance in ap-south-1, with the access key %s in its variable", async (region, key) => {
    const fake = await FakeBucket.start();
    writeFileSync(join(fake.home, "credentials"), `[default]\n${KEYS}`);
    vi.stubEnv("AWS_ACCESS_KEY_ID", key);
    vi.stubEnv("AWS_EC2_METADATA_SERVICE_ENDPOINT", await serve((_, response) => response.end("ap-south-1")));
    vi.stubEnv("AWS_EC2_METADATA_DISABLED", undefined);
    disableNeedlessEc2Metadata();
    await fake.open().list();
    expect(regionsOf(fake)).toEqual([region]);
  });

  it.each([301, 400])("becomes the one that the store names with the status %i", async (status) => {
    const fake = await FakeBucket.start();
    fake.before = (_method, _name, response) =>
      regionsOf(fake).at(-1) === "sa-east-1" ||
      refuse(response.setHeader("x-amz-bucket-region", "sa-east-1"), status, "WrongRegion");
    const store = fake.open();
    await store.put("a.segment", Buffer.from("log"));
    await store.list();
    expect(regionsOf(fake)).toEqual(["us-east-1", "sa-east-1", "sa-east-1"]);
    expect([...fake.objects]).toEqual([["a.segment", "log"]]);
    await expect(fake.open(1).list()).rejects.toThrow("region is sa-east-1");
  });
});

describe("EC2's metadata service", () => {
  /** A store with its own keys, and a stand-in for the metadata service that records the paths of its requests. */
  async function onInstance(): Promise<{ fake: FakeBucket; asked: unknown[] }> {
    const fake = await FakeBucket.start();
    const asked: unknown[] = [];
    const url = await serve((request, response) => (asked.push(request.url), response.end("ap-south-1")));
    vi.stubEnv("AWS_EC2_METADATA_SERVICE_ENDPOINT", url);
    vi.stubEnv("AWS_EC2_METADATA_DISABLED", undefined);
    return { fake, asked };
  }

  it("is not disabled by a connection to a bucket", async () => {
    const { fake } = await onInstance();
    const before = { ...process.env };
    await fake.open().list();
    expect({ ...process.env }).toEqual(before);
  });

  it.each(["backup list s3://backups", "backup check s3://backups"])("is not asked by `synod %s`", async (line) => {
    const { fake, asked } = await onInstance();
    const program = new Program([process.execPath, MAIN, ...line.split(" ")], {}, fake.home);
    await program.ended;
    expect(fake.signatures.length, program.output).toBeGreaterThan(0);
    expect(asked).toEqual([]);
  });

  it.each([
    ["backup run s3://backups/..", "true"],
    ["backup restore s3://backups --data d --name a --address a:1", "true"],
    ["import --from-etcd s3://backups/etcd.db --data d --name a --address a:1", "true"],
    ["recover --data missing --archive s3://backups", "true"],
    ["kv history a/ --archive s3://backups --endpoint MEMBER", "true"],
    ["kv revert a/ --revision 1 --archive s3://backups --endpoint MEMBER", "true"],
    ["backup list directory", "undefined"],
    ["kv history a/ --endpoint MEMBER", "undefined"],
    ["lock job --endpoint MEMBER -- echo s3://backups", "undefined"],
  ])("`synod %s` runs with AWS_EC2_METADATA_DISABLED=%s", async (line, value) => {
    const { fake } = await onInstance();
    const words = line.replace("MEMBER", (await startApi()).url).split(" ");
    const report =
      'data:text/javascript,process.on("exit", () => console.log("is", process.env.AWS_EC2_METADATA_DISABLED))';
    const program = new Program([process.execPath, "--import", report, MAIN, ...words], {}, fake.home);
    await program.ended;
    expect(program.output).toMatch(new RegExp(`^is ${value}$`, "m"));
  });

  it("is no reason for a command without a bucket to read the bucket's keys", async () => {
    const { fake } = await onInstance();
    mkdirSync(join(fake.home, "AWS_ACCESS_KEY_ID"));
    const env = { AWS_ACCESS_KEY_ID: "", SYNOD_BUCKET_CREDENTIALS: fake.home };
    const program = new Program([process.execPath, MAIN, "backup", "list", "missing"], env, fake.home);
    await program.ended;
    expect(program.output).toMatch(/^SYNOD_ERR_(?!INTERNAL)\w+: .*missing/);
  });

  it("is not needed with keys in SYNOD_BUCKET_CREDENTIALS, unless the user wants it", async () => {
    const { fake } = await onInstance();
    vi.stubEnv("AWS_ACCESS_KEY_ID", undefined);
    vi.stubEnv("SYNOD_BUCKET_CREDENTIALS", fake.home);
    const setting = (): unknown => (disableNeedlessEc2Metadata(), process.env["AWS_EC2_METADATA_DISABLED"]);
    expect(setting()).toBeUndefined();
    writeFileSync(join(fake.home, "AWS_ACCESS_KEY_ID"), "tester");
    expect(setting()).toBe("true");
    vi.stubEnv("AWS_EC2_METADATA_DISABLED", "false");
    expect(setting()).toBe("false");
  });
});

describe("credentials", () => {
  async function withoutKeys(): Promise<FakeBucket> {
    const fake = await FakeBucket.start();
    for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]) vi.stubEnv(name, undefined);
    return fake;
  }

  it("that are missing get advice at once", async () => {
    await expect((await withoutKeys()).open().list()).rejects.toThrow(
      /^(?!.*attempts).*any providers.*AWS_ACCESS_KEY_ID/,
    );
  });

  it("of an expired SSO session get the SDK's advice", async () => {
    const fake = await withoutKeys();
    const url = "https://sso.invalid/start";
    const profile = `sso_start_url = ${url}\nsso_region = us-east-1\nsso_account_id = 1\nsso_role_name = backup`;
    writeFileSync(join(fake.home, "config"), `[default]\n${profile}\n`);
    const cache = join(fake.home, ".aws/sso/cache");
    mkdirSync(cache, { recursive: true });
    const token = JSON.stringify({ accessToken: "old", expiresAt: "2020-01-01T00:00:00Z" });
    writeFileSync(join(cache, `${createHash("sha1").update(url).digest("hex")}.json`), token);
    await expect(fake.open().list()).rejects.toThrow(/has expired.*aws sso login/);
  });

  it("of a container are asked for again after a failure, whose error names their source", async () => {
    const fake = await withoutKeys();
    const keys = { AccessKeyId: "pod", SecretAccessKey: "b", Token: "c", Expiration: "2999-01-01T00:00:00Z" };
    // The SDK itself asks five times before it gives up.
    let failures = 10;
    const agent = await serve((_, response) =>
      response.writeHead(failures-- > 0 ? 503 : 200).end(JSON.stringify(keys)),
    );
    vi.stubEnv("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent);
    await expect(fake.open(1).list()).rejects.toThrow("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    await fake.open().list();
    expect(fake.signatures).toEqual([expect.stringContaining("Credential=pod/")]);
  });
});
