import { SynodError } from "../../src/base/errors/synod-error.ts";
import { type Command, encodeCommand, NO_RETRY, validateCommand } from "../../src/store/commands.ts";
import type { Query } from "../../src/store/queries.ts";
import { StoreState } from "../../src/store/store-state.ts";
import { type Answer, compareIds, refused, type Request } from "./requests.ts";

/** Answers requests with synod's state machine alone, checked as a member checks them before it proposes. */
export class SynodStore {
  readonly state = new StoreState();

  get compactRevision(): number {
    return this.state.compactRevision;
  }

  answer(request: Request): Answer {
    try {
      return this.#answer(request);
    } catch (error) {
      if (error instanceof SynodError) return refused(error.code);
      throw error;
    }
  }

  #answer(request: Request): Answer {
    switch (request.type) {
      case "range":
      case "leases":
        return this.#read(request);
      case "lease":
        return this.#read({ type: "lease", id: request.id, keys: true });
      case "watch":
        if (request.from < this.state.compactRevision) return refused("SYNOD_ERR_COMPACTED");
        return { type: "changes", changes: [...this.state.changes(request.from)] };
      case "put":
      case "delete":
        return this.#write({ ...request, prevRevision: null, retry: NO_RETRY });
      case "transaction":
        return this.#write({ type: "transaction", transaction: request, retry: NO_RETRY });
      case "grantLease":
        return this.#write({ ...request, nonce: 0, retry: NO_RETRY });
      case "renewLease":
        return this.#write(request);
      default:
        return this.#write({ ...request, retry: NO_RETRY });
    }
  }

  #read(query: Query): Answer {
    const answer = this.state.answer(query);
    if (answer.type === "range") return answer;
    if (answer.type === "leases")
      return { type: "leases", ids: answer.leases.map(({ id }) => id).toSorted(compareIds) };
    if (answer.type !== "lease") throw new Error("etcd has no such request");
    return { type: "lease", ttlMs: answer.lease?.ttlMs ?? null, keys: answer.keys };
  }

  #write(command: Command): Answer {
    const bytes = encodeCommand(command);
    validateCommand(bytes);
    const result = this.state.apply(this.state.slot + 1, bytes);
    switch (result.type) {
      case "written":
      case "deleted":
        return result;
      case "refused":
        return refused(result.code);
      case "transaction":
        return { type: "transaction", revision: result.revision, succeeded: result.succeeded, results: result.results };
      case "leaseGranted":
      case "leaseRenewed":
        return { type: result.type, id: result.id, ttlMs: result.ttlMs };
      case "leaseRevoked":
        return { type: "leaseRevoked", revision: result.revision };
      case "compacted":
        return { type: "compacted" };
      default:
        throw new Error(`unexpected result ${result.type}`);
    }
  }
}
