/** The names of all that a release publishes. The build saves it beside the artifacts, and later steps read it. */
export interface Plan {
  readonly version: string;
  /** The address of the repository. Null if the build does not know it; then nobody can publish that build. */
  readonly source: string | null;
  /** The host and the owner, such as `ghcr.io/OWNER`. */
  readonly registry: string;
  readonly imageName: string;
  /** Null if the npm packages are only files of the GitHub release. */
  readonly npmScope: string | null;
}

/** The targets of the Dockerfile. */
export const IMAGES = ["synod", "etcd"] as const;
export type Image = (typeof IMAGES)[number];

/** The names of the npm packages, without a scope. */
export const PACKAGES = ["synod", "synod-client", "synod-replica"];

export const PLAN_FILE = "release.json";
export const packageFile = (plan: Plan, name: string): string => `${name}-${plan.version}.npm.tgz`;
export const chartFile = (plan: Plan): string => `synod-${plan.version}.chart.tgz`;
export const imageFile = (plan: Plan, image: Image = "synod"): string => `synod-${imageTag(plan, image)}.image.tar`;

export const packageName = ({ npmScope }: Plan, name: string): string => (npmScope ? `@${npmScope}/${name}` : name);
export const chartRegistry = (plan: Plan): string => `${plan.registry}/charts`;
export const imageRepository = (plan: Plan): string => `${plan.registry}/${plan.imageName}`;
export const imageReference = (plan: Plan, image: Image = "synod"): string =>
  `${imageRepository(plan)}:${imageTag(plan, image)}`;
const imageTag = ({ version }: Plan, image: Image): string => (image === "synod" ? version : `${version}-${image}`);

/** Takes the names from the variables that GitHub gives to a workflow. */
export function planRelease(version: string, env: NodeJS.ProcessEnv): Plan {
  const { GITHUB_REPOSITORY: repository, GITHUB_REF_NAME: tag } = env;
  if (env["GITHUB_REF_TYPE"] === "tag" && tag !== `v${version}`) {
    throw new Error(`The tag is ${tag}, but package.json has the version ${version}.`);
  }
  const npmScope = env["NPM_SCOPE"]?.replace(/^@/, "").toLowerCase() || null;
  if (npmScope !== null && !/^[\w.-]+$/.test(npmScope)) {
    throw new Error(`NPM_SCOPE must be a name such as "team", but it is "${env["NPM_SCOPE"]}".`);
  }
  if (!repository) return { version, source: null, registry: "localhost", imageName: "synod", npmScope };
  // Registries refuse capital letters.
  const [, owner, imageName] = /^([\w-]+)\/([\w.-]+)$/.exec(repository.toLowerCase()) ?? [];
  if (imageName === undefined) throw new Error(`GITHUB_REPOSITORY must be OWNER/NAME, but it is "${repository}".`);
  const source = `${env["GITHUB_SERVER_URL"] ?? "https://github.com"}/${repository}`;
  return { version, source, registry: `${env["SYNOD_REGISTRY"] ?? "ghcr.io"}/${owner}`, imageName, npmScope };
}

/** The section of the changelog for this version. Its links lead to the tag, because a release page has no directory. */
export function releaseNotes({ version, source }: Plan, changelog: string): string {
  const find = (name: string) => changelog.split(/^## /m).find((text) => text.split(/\s/, 1)[0] === name);
  // A pre-release can share the notes of the version that it leads to.
  const section = find(version) ?? find(version.replace(/-.*/, ""));
  if (section === undefined) throw new Error(`CHANGELOG.md has no section "## ${version}".`);
  const notes = section.replace(/.*\s*/, "");
  return source === null ? notes : notes.replaceAll("](./", `](${source}/blob/v${version}/`);
}
