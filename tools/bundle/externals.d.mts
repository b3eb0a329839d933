export const EXTERNALS: readonly string[];

export function shippedManifest(manifest: object): object;
