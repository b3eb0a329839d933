/** These dependencies are large, native or rarely used. They are installed beside the bundle, which contains the others. */
export const EXTERNALS = [
  "@aws-sdk/client-s3",
  "@kubernetes/client-node",
  "@peculiar/x509",
  "bcrypt",
  "reflect-metadata",
  "string-width",
];

interface Manifest {
  readonly scripts?: unknown;
  readonly devDependencies?: unknown;
  readonly dependencies: Readonly<Record<string, string>>;
}

/**
 * The package.json that ships with the bundle. It installs no second copy of a library, and lacks what only a clone
 * needs.
 */
export function shippedManifest({ scripts: _scripts, devDependencies: _tools, ...manifest }: Manifest): object {
  return {
    ...manifest,
    dependencies: Object.fromEntries(EXTERNALS.map((name) => [name, manifest.dependencies[name]])),
  };
}
