import type { Cancel } from "../../base/time/clock.ts";
import { isStillAlone, MISMATCH_WINDOW_MS } from "../../engine/bootstrap/former-peers.ts";
import { join, CLUSTER_ID_MISMATCH_FILE } from "../../engine/storage/directory/directory-layout.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import type { MemberClock } from "../../engine/member/member-parts.ts";
import type { MemberService } from "../service/member-service.ts";

/** Only the resolution of the window's end. */
const CHECK_MS = 1_000;

/** A member that has stopped as a second cluster asks again at its next start, however old its cluster is by then. */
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

  /** Closes the window once the member has run for its length, or has another member. */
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
      // If the file stays, the next start only asks once more.
      this.#fileSystem.remove(this.#path).catch(() => {});
    });
    return cancel;
  }
}
