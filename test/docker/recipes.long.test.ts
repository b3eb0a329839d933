import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";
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

/** An apt mirror with HTTPS. It answers /HOST/PATH with that file of that host. */
const MIRROR_PORT = 10_443;
const MIRROR = `const [key, cert] = ["key", "crt"].map((end) => fs.readFileSync("/clone/mirror." + end));
  https.createServer({ key, cert }, ({ url }, response) =>
    http.get("http:/" + url, (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers))),
  ).listen(${MIRROR_PORT}, "127.0.0.1")`;

describe.runIf(HAS_DOCKER)("the Dockerfile's recipes, as printed (needs Docker)", { timeout: INSTALL_MS }, () => {
  const { type } = privateClone(
    `docker rm --force --volumes synod-test synod-test-mirror; docker rmi --force synod-test:dev synod-test:dev-etcd ${MIRRORED_BASE}`,
  );

  it("build an image that any user can start", async () => {
    await type(PLAIN);
    for (const user of ["", "--user 12345:0"])
      expect(await type(`docker run --rm --read-only ${user} synod-test:dev --version`)).toMatch(/\d+\.\d+\.\d+/);
  });

  it.each(["65532", "12345:0"])("build an image whose compile cache user %s can use, but not change", async (user) => {
    const run = `docker run --rm --user ${user} -e NODE_DEBUG_NATIVE=COMPILE_CACHE`;
    const log = await type(`${run} synod-test:dev kv get --help 2>&1`);
    expect(log).toMatch(/kv-command.* was accepted/);
    expect(log).not.toMatch(/rejected|mismatch/);
    expect(await type(`${run} --entrypoint find synod-test:dev /opt/synod/.cache -writable`)).toBe("");
  });

  it("build an image with the license of each library, whether it is installed or bundled", async () => {
    const inImage = async (command: string) =>
      (await type(`docker run --rm --entrypoint env synod-test:dev ${command}`)).split("\n");
    const files = await inImage("find node_modules dist/licenses -type f");
    const manifests = files.filter((file) => /(node_modules|licenses)\/(@[^/]+\/)?[^/]+\/package\.json$/.test(file));
    const licensed = files.filter((file) => /\/((un)?licen[cs]e|readme)[^/]*$/i.test(file)).map(dirname);
    for (const name of ["fastify", "preact", "reveal.js", "diff", "@fontsource+young-serif"])
      expect(licensed).toContainEqual(expect.stringContaining(`dist/licenses/${name}@`));
    // Some packages of AWS come without a file. They have synod's own license.
    const apache = await inImage(`grep -l '"license": "Apache-2.0"' ${manifests.join(" ")}`);
    expect(manifests.filter((file) => !licensed.includes(dirname(file)) && !apache.includes(file))).toEqual([]);
    expect((await inImage("cat LICENSE")).join()).toContain("Apache License");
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
    const build = (change: string, options = "") =>
      type(`cp secrets/* .; cp npmrc .npmrc; ${change}\n${COMPANY.replace("$HOME", "$PWD")} --network host ${options}`);

    // The secrets hold the settings of this machine. The new base has none of its own, and shares no cached step.
    beforeAll(async () => {
      const base = `FROM ${BASE}\\nRUN rm -f /usr/local/etc/npmrc && echo $RANDOM > /mirrored`;
      await type(`printf "${base}" | docker build --tag ${MIRRORED_BASE} -
        mkdir secrets && cd secrets
        docker run --rm ${BASE} sh -c 'echo registry=$(npm config get registry)' > npmrc
        docker run --rm ${BASE} sh -c 'cat /etc/apt/sources.list.d/debian.sources' > debian.sources
        cat "\${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}" > company-ca.pem
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout ../mirror.key -out ../mirror.crt
        cat ../mirror.crt >> company-ca.pem
        sed -i -E 's,^URIs: ,URIs: https://localhost:${MIRROR_PORT}/,; s,/http://,/,' debian.sources
        docker run --detach --name synod-test-mirror --network host -v "$PWD/..:/clone:ro" ${BASE} node -e '${MIRROR}'
        for file in *; do echo "# ${SECRET}" >> $file; done`);
    });

    it("use the company's npm registry", async () => {
      const change = "printf 'registry=http://127.0.0.1:9\\nfetch-retries=0' > .npmrc";
      await expect(build(change)).rejects.toThrow(/ECONNREFUSED/);
    });

    it.each(["", "--target etcd"])("build %j from a mirror with HTTPS, and keep no secret", async (options) => {
      await build("", options);
      const search = `docker save synod-test:dev | grep --count --binary-files=text -e ${SECRET} -e "$(sed -n 8p mirror.crt)" || true`;
      expect(await type(search)).toBe("0");
      expect(await type("docker run --rm --entrypoint synod synod-test:dev --version")).toMatch(/\d+\.\d+\.\d+/);
    });
  });
});
