import { execFileSync } from "node:child_process";
import { existsSync, statfsSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";

/**
 * A small file system mounted on a directory: tmpfs, or ext4 on a loop device. Needs root; `mountable` tells whether
 * this process can mount it.
 */
export class SmallDisk {
  readonly directory: string;
  readonly #image: string | null;

  private constructor(directory: string, image: string | null) {
    this.directory = directory;
    this.#image = image;
  }

  static async tmpfs(directory: string, bytes: number): Promise<SmallDisk> {
    await mkdir(directory, { recursive: true });
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${bytes}`, "synod-test", directory]);
    return new SmallDisk(directory, null);
  }

  /** Shows the files of `source`, and refuses every change, even by root. */
  static async readOnlyView(directory: string, source: string): Promise<SmallDisk> {
    await mkdir(directory, { recursive: true });
    execFileSync("mount", ["-o", "bind,ro", source, directory]);
    return new SmallDisk(directory, null);
  }

  static async ext4(directory: string, bytes: number): Promise<SmallDisk> {
    const image = `${directory}.img`;
    await mkdir(directory, { recursive: true });
    await writeFile(image, "");
    execFileSync("truncate", ["-s", String(bytes), image]);
    execFileSync("mkfs.ext4", ["-q", "-m", "0", image]);
    execFileSync("mount", ["-o", "loop,errors=remount-ro", image, directory]);
    return new SmallDisk(directory, image);
  }

  /** Changes the size of a tmpfs while it is in use. */
  resize(bytes: number): void {
    execFileSync("mount", ["-o", `remount,size=${bytes}`, this.directory]);
  }

  /** Makes all writes to ext4 hang while `body` runs. */
  async frozen(body: () => Promise<void>): Promise<void> {
    execFileSync("fsfreeze", ["--freeze", this.directory]);
    await body().finally(() => execFileSync("fsfreeze", ["--unfreeze", this.directory]));
  }

  readOnly(readOnly: boolean): void {
    execFileSync("mount", ["-o", `remount,${readOnly ? "ro" : "rw"}`, this.directory]);
  }

  /** Makes ext4 read-only, even for open files, as the kernel does when the disk fails. */
  abort(): void {
    execFileSync("mount", ["-o", "remount,abort", this.directory]);
  }

  /** Makes the file system usable again after `abort`. No file in it may be open. */
  repair(): void {
    if (this.#image === null) throw new Error("only ext4 can be repaired");
    execFileSync("umount", [this.directory]);
    try {
      execFileSync("e2fsck", ["-p", "-f", this.#image], { stdio: "ignore" });
    } catch {
      // e2fsck exits with a non-zero code when it has repaired something.
    }
    execFileSync("mount", ["-o", "loop", this.#image, this.directory]);
  }

  /** Uses up `bytes` of space, or all of it. */
  fill(bytes: number): void {
    try {
      execFileSync(
        "dd",
        ["if=/dev/zero", `of=${this.directory}/filler`, "bs=4096", `count=${Math.ceil(bytes / 4096)}`, "conv=fsync"],
        { stdio: "ignore" },
      );
    } catch {
      // The disk is full already, which is fine.
    }
  }

  /** Leaves a tmpfs no inode for another file. */
  useUpInodes(): void {
    const { files, ffree } = statfsSync(this.directory);
    execFileSync("mount", ["-o", `remount,nr_inodes=${files - ffree}`, this.directory]);
  }

  empty(): Promise<void> {
    return rm(`${this.directory}/filler`, { force: true });
  }

  async remove(): Promise<void> {
    execFileSync("umount", ["-l", this.directory]);
    await rm(this.directory, { recursive: true, force: true });
    if (this.#image !== null) await rm(this.#image, { force: true });
  }
}

/** Tests with a temporary mount whether this process can mount such a file system. */
export function mountable(kind: "tmpfs" | "ext4"): boolean {
  if (process.getuid?.() !== 0 || (kind === "ext4" && !existsSync("/dev/loop-control"))) return false;
  const probe = `/tmp/synod-mount-probe-${process.pid}-${kind}`;
  try {
    execFileSync("mkdir", ["-p", dirname(probe), probe]);
    if (kind === "ext4") {
      execFileSync("truncate", ["-s", "4M", `${probe}.img`]);
      execFileSync("mkfs.ext4", ["-q", `${probe}.img`]);
    }
    execFileSync(
      "mount",
      kind === "tmpfs" ? ["-t", "tmpfs", "synod-probe", probe] : ["-o", "loop", `${probe}.img`, probe],
      { stdio: "ignore" },
    );
    execFileSync("umount", [probe]);
    return true;
  } catch {
    return false;
  } finally {
    execFileSync("rm", ["-rf", probe, `${probe}.img`]);
  }
}
