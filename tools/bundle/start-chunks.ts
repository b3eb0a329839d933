import type { ChunkingContext, CodeSplittingGroup } from "rolldown";

/**
 * A group for the bundler's `codeSplitting`, which keeps what every command loads in a few chunks. Left to itself, the
 * bundler makes dozens of small ones, and Node.js takes longer to find and open such a file than to run it.
 *
 * `main` is the file of the command line. Each of `others` is a list of files that must not load the rest of the
 * command line, so the modules that they share with it get chunks of their own. A chunk's name has one digit for `main`
 * and one for each list, which is 1 if that imports it.
 */
export function startChunks(main: string, others: readonly (readonly string[])[]): CodeSplittingGroup {
  let graphs: [Set<string>, ...Set<string>[]] | undefined;
  const name = (id: string, context: ChunkingContext): string | null => {
    graphs ??= [
      allImports([main], (each) => context.getModuleInfo(each)?.importedIds),
      ...others.map((files) =>
        allImports(files, (each) => {
          const info = context.getModuleInfo(each);
          return info?.importedIds.concat(info.dynamicallyImportedIds);
        }),
      ),
    ];
    return graphs[0].has(id) ? `start-${graphs.map((ids) => Number(ids.has(id))).join("")}` : null;
  };
  return { name, debugName: "start", includeDependenciesRecursively: false };
}

/** The modules that `files` import, also through other modules, without `files` themselves. */
function allImports(files: readonly string[], importsOf: (id: string) => string[] | undefined): Set<string> {
  const ids = new Set(files.flatMap((file) => importsOf(file) ?? []));
  // A loop over a Set also visits what it adds.
  for (const id of ids) for (const inner of importsOf(id) ?? []) ids.add(inner);
  return ids;
}
