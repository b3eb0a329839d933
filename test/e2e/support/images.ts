import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { compiledPreload } from "../../support/next-release/compiled.ts";
import { type ClusterTool, REPOSITORY } from "./cluster-tool.ts";

/** References of the images that the tests install. The nodes have them or can pull them. */
export interface Images {
  readonly synod: string;
  /** The same program under another reference, or null if there is none. */
  readonly second: string | null;
}

/** Images with which a member does not start. */
export interface BrokenImages {
  /** Exits at once. */
  readonly crashing: string;
  /** Runs but never becomes ready. */
  readonly neverReady: string;
}

const REPOSITORY_NAME = "localhost/synod";
const SYNOD = `${REPOSITORY_NAME}:e2e`;
const SECOND = `${REPOSITORY_NAME}:e2e-second`;
const NEXT = `${REPOSITORY_NAME}:e2e-next`;
const CRASHING = `${REPOSITORY_NAME}:e2e-crashing`;
const NEVER_READY = `${REPOSITORY_NAME}:e2e-never-ready`;

const NEVER_READY_PROGRAM =
  "process.on('SIGTERM', () => process.exit(0)); require('http').createServer((q, s) => { s.statusCode = q.url === '/healthz' ? 200 : 503; s.end(); }).listen(7400)";

/**
 * Provides the images. For a cluster on this machine they are built from the repository. For any other cluster,
 * SYNOD_E2E_IMAGE and SYNOD_E2E_SECOND_IMAGE name two images of the program that its nodes have or can pull.
 */
export async function prepareImages(node: ClusterTool | null): Promise<Images> {
  const given = process.env["SYNOD_E2E_IMAGE"];
  if (given !== undefined) return { synod: given, second: process.env["SYNOD_E2E_SECOND_IMAGE"] ?? null };
  if (node === null) {
    throw new Error(
      "Set SYNOD_E2E_IMAGE to an image that the cluster's nodes have: docker build -t synod:e2e . && kind load docker-image synod:e2e",
    );
  }
  await node.build(SYNOD, REPOSITORY);
  await node.build(SECOND, REPOSITORY);
  return { synod: SYNOD, second: SECOND };
}

/** Builds the broken images on top of a working one. */
export async function prepareBrokenImages(node: ClusterTool, synod: string): Promise<BrokenImages> {
  await buildFrom(node, CRASHING, `FROM ${synod}\nENTRYPOINT ["node", "-e", "process.exit(1)", "--"]\n`);
  await buildFrom(
    node,
    NEVER_READY,
    `FROM ${synod}\nENTRYPOINT ["node", "-e", ${JSON.stringify(NEVER_READY_PROGRAM)}, "--"]\n`,
  );
  return { crashing: CRASHING, neverReady: NEVER_READY };
}

/** Builds an image of the next release on top of one of this release; see test/support/next-release. */
export async function prepareNextImage(node: ClusterTool, synod: string): Promise<string> {
  const files = compiledPreload();
  const folder = "/opt/synod/test/support/next-release";
  const steps = [
    `FROM ${synod}`,
    `COPY ${Object.keys(files).join(" ")} ${folder}/`,
    `ENV NODE_OPTIONS=--import=${folder}/preload.js`,
  ];
  await buildFrom(node, NEXT, `${steps.join("\n")}\n`, files);
  return NEXT;
}

async function buildFrom(
  node: ClusterTool,
  image: string,
  dockerfile: string,
  files: Readonly<Record<string, string>> = {},
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "synod-e2e-image-"));
  try {
    await writeFile(join(folder, "Dockerfile"), dockerfile);
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
    await node.build(image, folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}
