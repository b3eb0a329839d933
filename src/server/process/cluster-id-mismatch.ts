import type { Cancel } from "../../base/time/clock.ts";
import { isStillAlone, MISMATCH_WINDOW_MS } from "../../engine/bootstrap/former-peers.ts";
import { join, CLUSTER_ID_MISMATCH_FILE } from "../../engine/storage/directory/directory-layout.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import type { MemberClock } from "../../engine/member/member-parts.ts";
import type { MemberService } from "../service/member-service.ts";

/** How often to check whether a `MismatchWindow` is over. */
const CHECK_MS = 1_000;

/**
 * The ten minutes in which a single-member cluster fences itself if it learns that its former cluster still runs. The
 * window normally begins at the bootstrap. This class renews it at the start after such a fence, however old the
 * cluster is by then, so that a restart alone cannot put two clusters into service.
 */
export class MismatchWindow {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  #isRenewed = false;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#path = join(directory, CLUSTER_ID_MISMATCH_FILE);
  }

  get isRenewed(): boolean {
    return this.#isRenewed;
  }

  async load(): Promise<void> {
    this.#isRenewed = (await this.#fileSystem.readFile(this.#path)) !== null;
  }

  /** Closes the window once the member has run for `MISMATCH_WINDOW_MS`, or its cluster has a second member. */
  monitor(
    clock: Pick<MemberClock, "every">,
    service: Pick<MemberService, "replaying" | "fence" | "configuration">,
  ): Cancel {
    let ranMs = 0;
    const cancel = clock.every(CHECK_MS, () => {
      if (service.replaying || service.fence !== null) return;
      ranMs += CHECK_MS;
      if (ranMs < MISMATCH_WINDOW_MS && isStillAlone(service.configuration)) return;
      cancel();
      this.#isRenewed = false;
      // Remove the mismatch's marker file. If that fails, the next start merely watches for a former cluster once more.
      this.#fileSystem.remove(this.#path).catch(() => {});
    });
    return cancel;
  }
}
