/** One of the `exports` in package.json. */
interface Entry {
  readonly "synod-source": string;
  readonly default: string;
}

export function bundle(
  entries: readonly Entry[],
  commands?: Readonly<Record<string, string>>,
): Promise<{ files: [path: string, text: string][]; imports: string[]; contained: string[] }>;
