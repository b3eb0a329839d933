import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { decode, encode, type SourceMapSegment } from "@jridgewell/sourcemap-codec";
import { build, type Plugin, type SourceMap } from "rolldown";
import { ROOT } from "../programs.ts";
import { EXTERNALS } from "./externals.ts";
import { type File, licenseFiles } from "./licenses.ts";
import { NODE_CHECK, SYNTAX_TARGET } from "./node-check.ts";
import { startChunks } from "./start-chunks.ts";

const SRC = join(ROOT, "src");

/** One of the `exports` in package.json. */
interface Entry {
  readonly "synod-source": string;
  readonly default: string;
}

/** The path of each program's source below `src`, by the name of its file in `dist`. */
type Programs = Readonly<Record<string, string>>;

interface Bundle {
  /** A file comes after those that it needs. */
  readonly files: readonly File[];
  /** The externals that the files load. */
  readonly imports: readonly string[];
  /** The packages that the sources import, and that are now part of the files. */
  readonly contained: readonly string[];
}

/** `ws` must find that the first two are missing. Fastify loads the others only for schemas and for `inject`. */
const LEFT_OUT = [
  "bufferutil",
  "utf-8-validate",
  "@fastify/ajv-compiler",
  "@fastify/fast-json-stringify-compiler",
  "light-my-request",
];

/** No library starts the programs in these directories. */
const ONLY_FOR_COMMANDS = [join("backup", "archiver"), join("cli", "child-command")];

/** Applications bundle these libraries, so they must load no code that looks for the files of this package. */
const BUNDLED_BY_USERS = ["index.ts", "replica/simulate/index.ts"];
/** These threads start often, so they must not load the large chunks of the command line. */
const THREADS = ["cli/child-command/command-thread-main.ts", "engine/storage/disk/disk-thread-main.ts"];
const pathsOf = (files: readonly string[]): string[] => files.map((file) => join(SRC, file));

/** These run as a process or a thread. The code that starts `NAME-main.ts` looks for it in its own directory. */
function findPrograms(leftOut: readonly string[]): Programs {
  const files = readdirSync(SRC, { recursive: true, encoding: "utf8" }).filter(
    (file) => file.endsWith("-main.ts") && !leftOut.includes(dirname(file)),
  );
  return Object.fromEntries(files.map((file) => [basename(file, ".ts"), file]));
}

/** Only synod's own programs change how Node.js prints a stack. An application decides that for itself. */
function traceSources(programs: Programs): Plugin {
  const entries = Object.values(programs).map((file) => join(SRC, file));
  const firstImport = `import ${JSON.stringify(join(SRC, "base/system/source-traces.ts"))};`;
  const handler = (code: string, id: string) => (entries.includes(id) ? { code: firstImport + code, map: null } : null);
  return { name: "trace-sources", transform: { filter: { id: /main\.ts$/ }, handler } };
}

/** Adds the name of each package to `names` that a source imports, unless it stays outside the bundle. */
function notePackages(names: Set<string>): Plugin {
  const handler = (id: string, importer?: string): void => {
    if (importer?.startsWith(SRC)) names.add(id.split("/", id.startsWith("@") ? 2 : 1).join("/"));
  };
  return { name: "note-packages", resolveId: { filter: { id: /^[@a-z][^:]*$/ }, handler } };
}

/** Keeps only the places where a new line of a source begins. A member then reads the map without a long pause. */
function onlyLines({ version, sources, mappings }: SourceMap): string {
  const beginsLine = ([, source, line]: SourceMapSegment, at: number, all: SourceMapSegment[]): boolean =>
    source !== all[at - 1]?.[1] || line !== all[at - 1]?.[2];
  const lines = decode(mappings).map((places) =>
    places.filter(beginsLine).map((place) => place.slice(0, 4) as SourceMapSegment),
  );
  return JSON.stringify({ version, sources, names: [], mappings: encode(lines) });
}

/** Bundles these `exports` of package.json, and the sources in `commands`. */
export async function bundle(entries: readonly Entry[], commands: Programs = {}): Promise<Bundle> {
  const libraries = Object.fromEntries(
    entries.map((entry) => [basename(entry.default, ".js"), join(ROOT, entry["synod-source"])]),
  );
  const programs = { ...commands, ...findPrograms(Object.keys(commands).length > 0 ? [] : ONLY_FOR_COMMANDS) };
  const contained = new Set<string>();
  const { output } = await build({
    cwd: SRC,
    input: { ...libraries, ...programs },
    platform: "node",
    transform: { target: SYNTAX_TARGET },
    external: [...EXTERNALS, ...LEFT_OUT],
    plugins: [traceSources(programs), notePackages(contained)],
    onLog: (level, log, report) => report(log.code === "UNRESOLVED_IMPORT" ? "error" : level, log),
    preserveEntrySignatures: "allow-extension",
    write: false,
    output: {
      dir: join(ROOT, "dist"),
      format: "cjs",
      strict: true,
      intro: ({ isEntry, name }) => (isEntry && name in libraries ? NODE_CHECK : ""),
      codeSplitting: {
        groups: [
          startChunks(join(SRC, "cli/main.ts"), [
            pathsOf(BUNDLED_BY_USERS),
            Object.values(libraries),
            pathsOf(THREADS),
          ]),
        ],
      },
      // A process that runs during a build keeps finding the chunks of its own build.
      chunkFileNames: "[name]-[hash].js",
      sourcemap: true,
      sourcemapExcludeSources: true,
      comments: false,
      // One character outside of ASCII makes Node.js decode the whole file, and keep it at twice its size.
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
    },
  });
  const chunks = output
    .filter((file) => file.type === "chunk")
    .toSorted((a, b) => Number(a.isEntry) - Number(b.isEntry));
  const files: File[] = [
    ["package.json", '{ "type": "commonjs" }\n'],
    ...licenseFiles(chunks.flatMap(({ moduleIds }) => moduleIds)),
  ];
  for (const { fileName, code, map } of chunks) {
    if (map) files.push([`${fileName}.map`, onlyLines(map)]);
    files.push([fileName, code]);
  }
  const isLoaded = (name: string): boolean => chunks.some(({ code }) => code.includes(`("${name}")`));
  return { files, imports: EXTERNALS.filter(isLoaded), contained: [...contained] };
}
