import { expect, onTestFinished } from "vitest";
import { run } from "../../../tools/programs.ts";
import { Machine, READY } from "./machine.ts";

/** buildah passes no signal on to the member. The end of a PID namespace kills every process in it. */
const OWN_PROCESSES = "unshare --pid --mount-proc --kill-child";

/** Starts the image as Compose files for etcd's image and for Bitnami's do, on volumes that belong to root. */
export async function tryEtcdImage(image: string): Promise<void> {
  const container = await run("buildah", ["from", "--quiet", image]);
  onTestFinished(async () => void (await run("buildah", ["rm", container])));
  const { Entrypoint, Cmd } = JSON.parse(await run("buildah", ["inspect", container])).OCIv1.config;
  const inside = (options = ""): string => `${OWN_PROCESSES} buildah run --isolation chroot ${options} ${container}`;
  const milvus = "etcd -listen-client-urls http://0.0.0.0:2379 --data-dir /etcd";
  for (const [options, command, directory, host] of [
    ["/var/lib/etcd", Cmd.join(" "), "default.etcd", "localhost"],
    ["/etcd", milvus, ".", "etcd1"],
    ["/bitnami/etcd --env ALLOW_NONE_AUTHENTICATION=yes", Cmd.join(" "), "data", "etcd1"],
  ]) {
    const [machine] = await Machine.create(1);
    await machine.run("mkdir -m 700 volume");
    const member = machine.start(
      `${inside(`--volume ${machine.directory}/volume:${options}`)} ${Entrypoint.join(" ")} ${command}`,
    );
    await member.prints(READY);
    expect(await machine.run(`${inside()} etcdctl endpoint health 2>&1`)).toContain("is healthy");
    expect(await machine.run(`curl -f http://${host}:2379/readyz`)).toBe("ok");
    expect(await machine.run(`ls volume/${directory}`)).toContain("identity.json");
    await member.stop("SIGKILL");
    await expect.poll(() => machine.run("ss --no-header --tcp --listening")).toBe("");
  }
}
