import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { importCommand } from "../../../src/cli/import-command.ts";
import { readOptions } from "../../../src/etcd/command/read-options.ts";
import { temporaryDirectory } from "./machine.ts";

const refusal = (source: string, advice: string) =>
  expect.objectContaining({
    code: "SYNOD_ERR_BAD_REQUEST",
    message: expect.stringMatching(`^${source} is refused\\. .*${advice}`),
  });

/** The last column is the option's place in the section `discovery-config` of a file. */
test.for<[string, string, string?]>([
  ["discovery", "http://a"],
  ["discovery-proxy", "http://a"],
  ["discovery-srv", "example.com"],
  ["discovery-srv-name", "blue"],
  ["discovery-token", "t", "token"],
  ["discovery-endpoints", "a:1", "client.endpoints"],
  ["discovery-request-timeout", "1s", "client.request-timeout"],
  ["discovery-dial-timeout", "1s", "client.dial-timeout"],
  ["discovery-keepalive-time", "1s", "client.keepalive-time"],
  ["discovery-keepalive-timeout", "1s", "client.keepalive-timeout"],
  ["discovery-cert", "a", "client.secure.cert"],
  ["discovery-key", "a", "client.secure.key"],
  ["discovery-cacert", "a", "client.secure.cacert"],
  ["discovery-insecure-transport", "false", "client.secure.insecure-transport"],
  ["discovery-insecure-skip-tls-verify", "true", "client.secure.insecure-skip-tls-verify"],
  ["discovery-user", "a", "client.auth.username"],
  ["discovery-password", "a", "client.auth.password"],
])("synod etcd refuses %s as a flag, as a variable and in a file", ([name, value, nested]) => {
  const variable = `ETCD_${name.toUpperCase().replaceAll("-", "_")}`;
  expect(() => readOptions([`--${name}=${value}`], {})).toThrow(refusal(`--${name}`, "--initial-cluster"));
  expect(() => readOptions([], { [variable]: value })).toThrow(refusal(variable, "--initial-cluster"));
  const file = join(temporaryDirectory(), "etcd.yaml");
  for (const key of nested === undefined ? [name] : [name, `discovery-config.${nested}`]) {
    writeFileSync(
      file,
      key.split(".").reduceRight((inner, outer) => `{ ${outer}: ${inner} }`, `"${value}"`),
    );
    expect(() => readOptions(["--config-file", file], {})).toThrow(refusal(`${key} in .*`, "--initial-cluster"));
  }
});

test.for(["--follow", "--cacert", "--cert", "--key", "--user", "--password"])("synod import refuses %s", (flag) => {
  for (const args of [[flag], [flag, "a"], [`${flag}=a`]])
    expect(() => importCommand().exitOverride().parse(args, { from: "user" })).toThrow(refusal(flag, "snapshot save"));
});
