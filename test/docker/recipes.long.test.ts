import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { ROOT } from "../../tools/harness/paths.ts";
import { INSTALL_MS, privateClone } from "../support/private-clone.ts";
import { HAS_DOCKER } from "./has-docker.ts";

const DOCKERFILE = readFileSync(join(ROOT, "Dockerfile"), "utf8");
const BASE = /^ARG NODE_IMAGE=(.*)/m.exec(DOCKERFILE)?.[1];

/** The commands in the Dockerfile's comments. Another name keeps them away from the images of the user. */
const RECIPES = DOCKERFILE.match(/^# +docker build(.*\\\n)*.*/gm) ?? [];
const [PLAIN = "false", ETCD = "false", COMPANY = "false"] = RECIPES.map((comment) =>
  comment.replaceAll(/^#/gm, "").replace("synod:dev", "synod-test:dev"),
);
const MIRRORED_BASE = /NODE_IMAGE=(\S+)/.exec(COMPANY)?.[1];

describe.runIf(HAS_DOCKER)("the Dockerfile's recipes, as printed (needs Docker)", { timeout: INSTALL_MS }, () => {
  const { type } = privateClone(
    `docker rm --force --volumes synod-test; docker rmi --force synod-test:dev synod-test:dev-etcd ${MIRRORED_BASE}`,
  );

  it("build an image that any user can start", async () => {
    await type(PLAIN);
    for (const user of ["", "--user 12345:0"])
      expect(await type(`docker run --rm --read-only ${user} synod-test:dev --version`)).toMatch(/\d+\.\d+\.\d+/);
  });

  it("build an image that takes the place of etcd's, and keeps its data through a kill", async () => {
    await type(`${ETCD}\ndocker run --detach --name synod-test synod-test:dev-etcd`);
    const etcdctl = (args: string) => () => type(`docker exec synod-test etcdctl ${args}`);
    await expect.poll(etcdctl("put greeting hello")).toBe("OK");
    await type("docker kill synod-test; docker start synod-test");
    await expect.poll(etcdctl("get greeting --print-value-only")).toBe("hello");
  });

  describe("in a company's network", () => {
    const SECRET = "not-for-the-image";
    const build = (change: string) =>
      type(`cp secrets/* .; cp npmrc .npmrc; ${change}\n${COMPANY.replace("$HOME", "$PWD")}`);

    // The secrets hold the settings of this machine. The new base has none of its own, and shares no cached step.
    beforeAll(async () => {
      const base = `FROM ${BASE}\\nRUN rm -f /usr/local/etc/npmrc && echo $RANDOM > /mirrored`;
      await type(`printf "${base}" | docker build --tag ${MIRRORED_BASE} -
        mkdir secrets && cd secrets
        docker run --rm ${BASE} sh -c 'echo registry=$(npm config get registry)' > npmrc
        docker run --rm ${BASE} sh -c 'cat /etc/apt/sources.list.d/debian.sources' > debian.sources
        cat "\${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}" > company-ca.pem
        for file in *; do echo "# ${SECRET}" >> $file; done`);
    });

    it("use the company's npm registry", async () => {
      const change = "printf 'registry=http://127.0.0.1:9\\nfetch-retries=0' > .npmrc";
      await expect(build(change)).rejects.toThrow(/ECONNREFUSED/);
    });

    it("build an image without any of the secrets", async () => {
      await build("");
      const search = `docker save synod-test:dev | grep --count --binary-files=text -e ${SECRET} || true`;
      expect(await type(search)).toBe("0");
      expect(await type("docker run --rm synod-test:dev --version")).toMatch(/\d+\.\d+\.\d+/);
    });
  });
});
