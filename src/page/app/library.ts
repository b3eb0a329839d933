import { LESSON, ONE_SCREEN } from "../one-screen/lesson.ts";

/** The built-in scripts, by name. */
export type Library = Readonly<Record<"lessons" | "missions" | "scenarios", Readonly<Record<string, string>>>>;

export interface Entry {
  readonly kind: keyof Library;
  /** The URL of this lesson, mission or scenario, after `#/`. */
  readonly path: string;
  readonly name: string;
  /** The position in the list of lessons, of missions or of scenarios, from 1. */
  readonly number: number;
  readonly title: string;
  readonly text: string;
}

export function entriesOf(library: Library, kind: keyof Library): Entry[] {
  // Add the last lesson by its title alone. It steps through source code, and has no script.
  const scripts = kind === "lessons" ? { ...library.lessons, [ONE_SCREEN]: `# ${LESSON.title}` } : library[kind];
  return Object.entries(scripts).map(([name, text], index) => {
    const title = kind === "scenarios" ? name.replaceAll("-", " ") : (/^# (.*)/.exec(text)?.[1] ?? name);
    return { kind, path: `${kind}/${name}`, name, number: index + 1, title, text };
  });
}

export function entryAt(library: Library, path: string): Entry | undefined {
  const kinds = Object.keys(library) as (keyof Library)[];
  return kinds.flatMap((kind) => entriesOf(library, kind)).find((entry) => entry.path === path);
}
