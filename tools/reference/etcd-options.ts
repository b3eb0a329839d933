import type { EtcdOption } from "../../src/etcd/command/option.ts";
import { OPTIONS } from "../../src/etcd/command/option-table.ts";
import { code, page, prose } from "./markdown.ts";

const INTRODUCTION = `[\`synod etcd\`](../how-to/replace-etcd.md) knows every option of etcd 3.7. Each is a flag, a variable
such as \`ETCD_DATA_DIR\`, and a key of the configuration file. The old prefix \`experimental-\` is allowed.

This command line is [experimental](./stability.md#experimental): a minor release may change it.`;

export function etcdOptionsReference(): Promise<string> {
  return page("Options of synod etcd", "src/etcd/command/option-table.ts", [
    INTRODUCTION,
    "## Honoured",
    table("honoured", "Effect"),
    "## Needless",
    "The member starts, and logs one line for each.",
    table("needless", "Reason"),
    "## Refused",
    "The member does not start, unless the value is empty.",
    table("refused", "Reason"),
  ]);
}

function table(wanted: EtcdOption["treatment"], title: string): string {
  const rows = Object.entries(OPTIONS)
    .filter(([, { treatment }]) => treatment === wanted)
    .map(([name, { text, harmless }]) => {
      const allowed = harmless.length === 0 ? "" : ` Allowed: ${harmless.map(code).join(", ")}.`;
      return `| ${code(`--${name}`)} | ${prose(text)}${allowed} |`;
    });
  // Aligned columns would make the lines too long.
  return ["<!-- prettier-ignore -->", `| Option | ${title} |`, "| - | - |", ...rows].join("\n");
}
