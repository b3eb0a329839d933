/** Returns the path and the text of each file that it has written. */
export function writeLicenses(directory: string, moduleIds: readonly string[]): [string, string][];
