// `npm run bench features`: the costs of each feature, at its usual size and at ten times that.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { addToolsToPath, findTool } from "../../tools/install/path.ts";
import { inTemporaryDirectory } from "../../tools/programs.ts";
import { LoadProcess } from "../load/process.ts";
import { filled } from "../report/publish.ts";
import { table } from "../report/report.ts";
import { readSetting } from "../report/setting.ts";
import { EtcdSystem } from "../systems/etcd.ts";
import { EtcdLoad } from "../systems/etcd-load.ts";
import { SynodSystem } from "../systems/synod.ts";
import type { Feature } from "./feature.ts";
import { type Costs, installCommand, measure, type Target } from "./measure.ts";
import { FEATURES } from "./table.ts";

const HEAD = ["Feature", "Size", "Client µs", "Members µs", "Bytes", "Round trips", "Peak MiB", "Growth", "etcd's CPU"];
const COSTS = ["clientMs", "membersMs", "bytes", "roundTrips"] as const;

type Pair = readonly [usual: Costs, large: Costs];

const { values: flags } = parseArgs({ options: { only: { type: "string" }, publish: { type: "boolean" } } });
const features = FEATURES.filter(({ id }) => new RegExp(flags.only ?? "").test(id));
const { commit, startedAt } = readSetting([]);
addToolsToPath();
for (const tool of ["etcd", "etcdctl", "etcdutl", "time"])
  if (findTool(tool) === null) throw new Error(`This needs ${tool}. Run \`npm run tools -- ${tool}\`.`);
if (flags.publish && (commit === null || flags.only !== undefined))
  throw new Error("--publish needs committed code, and all features.");

const short = (number: number): string => number.toLocaleString("en", { maximumSignificantDigits: 2 });

function rowOf(name: string, { size: [size, unit], item }: Feature, [usual, large]: Pair, etcd?: Pair): string[] {
  const both = (field: Exclude<keyof Costs, "remark">, factor = 1): string =>
    `${short(factor * usual[field])} → ${short(factor * large[field])}`;
  const growth = Math.max(...COSTS.map((cost) => (usual[cost] > 0 ? large[cost] / usual[cost] : 0)));
  const cpuOf = ({ clientMs, membersMs }: Costs): number => clientMs + membersMs;
  return [
    name,
    `${size.toLocaleString("en")} ${unit}${item ? `, by ${item}` : ""}`,
    both("clientMs", 1_000),
    both("membersMs", 1_000),
    both("bytes"),
    both("roundTrips"),
    both("peakMib"),
    growth.toFixed(1),
    etcd ? `${short(cpuOf(etcd[0]) / cpuOf(usual))} → ${short(cpuOf(etcd[1]) / cpuOf(large))}` : "",
  ];
}

await inTemporaryDirectory(async (directory) => {
  const load = new LoadProcess(null);
  const synod = new SynodSystem({ directory: join(directory, "synod"), load, profileDirectory: null });
  const etcd = new EtcdSystem(join(directory, "etcd"), await EtcdLoad.build(directory));
  const env = installCommand(join(directory, "package"));
  const pairOf = async (feature: Feature, system: SynodSystem | EtcdSystem): Promise<Pair> => {
    const urls = system instanceof SynodSystem ? system.urls() : system.etcdUrls();
    const url = urls[system.members.indexOf(await system.leader())] as string;
    const target: Target = { name: system.name, url, cpuSeconds: () => system.cpuSeconds() };
    const [size] = feature.size;
    // Members whose code is still cold would make the usual size look costly, and so hide growth.
    await measure(feature, size, target, env);
    return [await measure(feature, size, target, env), await measure(feature, 10 * size, target, env)];
  };
  try {
    await Promise.all([synod.start(), etcd.start()]);
    const [rows, remarks]: [string[][], string[]] = [[], []];
    for (const feature of features) {
      const own = await (feature.readsEtcd
        ? pairOf({ ...feature, etcd: feature.synod }, etcd)
        : pairOf(feature, synod));
      const others = feature.etcd && (await pairOf(feature, etcd));
      const added = [
        rowOf(feature.id, feature, own, others),
        ...(others ? [rowOf("… with etcd", feature, others)] : []),
      ];
      for (const row of added) console.error(row.join(" | "));
      if (own[0].remark) console.error(`  ${own[0].remark} → ${own[1].remark}`);
      rows.push(...added);
      if (own[0].remark)
        remarks.push(`- \`${feature.id}\`: ${own[0].remark}. At ten times the size: ${own[1].remark}.`);
    }
    const setting = `- Code: commit \`${commit}\`, measured on ${startedAt.slice(0, 10)}`;
    const paragraphs = { features: table([HEAD, ...rows]), "feature-remarks": [setting, ...remarks].join("\n") };
    console.log(Object.values(paragraphs).join("\n\n"));
    if (flags.publish) writeFileSync(...filled("docs/performance.md", paragraphs));
  } finally {
    await Promise.allSettled([synod.stop(), etcd.stop(), load.stop()]);
  }
});
