/** The path and the text of each file. */
export function licenseFiles(moduleIds: readonly string[]): [string, string][];
