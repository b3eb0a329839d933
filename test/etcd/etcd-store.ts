import type { ErrorCode } from "../../src/base/errors/table.ts";
import { ALL_KEYS } from "../../src/store/key-range.ts";
import type { Change } from "../../src/store/records.ts";
import {
  base64,
  bytesOf,
  EtcdJson,
  type EtcdKeyValue,
  type EtcdRange,
  type EtcdTransaction,
  type Header,
  rangeOf,
} from "./etcd-json.ts";
import { EtcdError, type Gateway } from "../harness/etcd/gateway.ts";
import { type Answer, compareIds, refused, type Request } from "./requests.ts";

interface Answered {
  readonly header: Header;
}

interface EtcdLease {
  readonly ID: string;
  readonly TTL?: string;
  readonly grantedTTL?: string;
  readonly keys?: readonly string[];
}

interface WatchAnswer {
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compact_revision?: string;
  readonly events?: readonly { readonly type?: "DELETE"; readonly kv: EtcdKeyValue; readonly prev_kv?: EtcdKeyValue }[];
}

/** The errors of etcd that requests in these tests can cause, with synod's code for the same mistake. */
const CODES: Readonly<Record<string, ErrorCode>> = {
  "etcdserver: requested lease not found": "SYNOD_ERR_NO_SUCH_LEASE",
  "etcdserver: lease already exists": "SYNOD_ERR_LEASE_EXISTS",
  "etcdserver: too large lease TTL": "SYNOD_ERR_TTL",
  "etcdserver: mvcc: required revision has been compacted": "SYNOD_ERR_COMPACTED",
  "etcdserver: mvcc: required revision is a future revision": "SYNOD_ERR_FUTURE_REVISION",
  "etcdserver: duplicate key given in txn request": "SYNOD_ERR_TRANSACTION",
  "etcdserver: too many operations in txn request": "SYNOD_ERR_TRANSACTION",
  "etcdserver: key not found": "SYNOD_ERR_NOT_FOUND",
  "etcdserver: key is not provided": "SYNOD_ERR_KEY_LENGTH",
};

/**
 * Answers requests with a real etcd, whose keys and leases it deletes first. It numbers revisions as an empty synod
 * does: a client cannot reset etcd's.
 */
export class EtcdStore {
  readonly #gateway: Gateway;
  readonly #json: EtcdJson;

  /** An empty store whose next revision is 2. */
  static async empty(gateway: Gateway): Promise<EtcdStore> {
    const { leases = [] } = await gateway.call<{ leases?: EtcdLease[] }>("lease/leases", {});
    await Promise.all(leases.map(({ ID }) => gateway.call("lease/revoke", { ID })));
    const { header } = await gateway.call<Answered>("kv/deleterange", rangeOf(ALL_KEYS));
    return new EtcdStore(gateway, Number(header.revision) - 1);
  }

  /** Without an offset, the store is used as it is. */
  constructor(gateway: Gateway, offset = 0) {
    this.#gateway = gateway;
    this.#json = new EtcdJson(offset);
  }

  async answer(request: Request): Promise<Answer> {
    try {
      return await this.#answer(request);
    } catch (error) {
      const code = error instanceof EtcdError ? CODES[error.message] : undefined;
      if (code === undefined) throw error;
      return refused(code);
    }
  }

  async #answer(request: Request): Promise<Answer> {
    const json = this.#json;
    switch (request.type) {
      case "put": {
        const put = { key: base64(request.key), value: base64(request.value) };
        const { header } = await this.#gateway.call<Answered>("kv/put", put);
        return { type: "written", revision: json.revisionOf(header.revision) };
      }
      case "delete": {
        const del = { key: base64(request.key) };
        const answer = await this.#gateway.call<Answered & { deleted?: string }>("kv/deleterange", del);
        const revision = json.revisionOf(answer.header.revision);
        return { type: "deleted", revision, deleted: Number(answer.deleted ?? 0) };
      }
      case "range":
        return {
          type: "range",
          ...json.rangeResultOf(await this.#gateway.call<EtcdRange>("kv/range", json.range(request))),
        };
      case "transaction": {
        const answer = await this.#gateway.call<EtcdTransaction>("kv/txn", json.transaction(request));
        const revision = json.revisionOf(answer.header?.revision);
        return { type: "transaction", revision, succeeded: answer.succeeded === true, results: json.resultsOf(answer) };
      }
      case "compact":
        await this.#gateway.call("kv/compaction", { revision: json.revision(request.revision) });
        return { type: "compacted" };
      case "watch":
        return await this.#watch(request.from);
      default:
        return await this.#answerLease(request);
    }
  }

  async #answerLease(request: Extract<Request, { type: `${string}ease${string}` }>): Promise<Answer> {
    const gateway = this.#gateway;
    switch (request.type) {
      case "grantLease": {
        const grant = { ID: String(request.id), TTL: String(request.ttlMs / 1000) };
        return leaseAnswer("leaseGranted", await gateway.call<EtcdLease>("lease/grant", grant));
      }
      case "renewLease":
        for await (const lease of gateway.stream<EtcdLease>("lease/keepalive", { ID: String(request.id) }))
          return lease.TTL === undefined ? refused("SYNOD_ERR_NO_SUCH_LEASE") : leaseAnswer("leaseRenewed", lease);
        throw new Error("etcd did not answer the renewal");
      case "revokeLease": {
        const { header } = await gateway.call<Answered>("lease/revoke", { ID: String(request.id) });
        return { type: "leaseRevoked", revision: this.#json.revisionOf(header.revision) };
      }
      case "lease": {
        const lease = await gateway.call<EtcdLease>("lease/timetolive", { ID: String(request.id), keys: true });
        const ttlMs = lease.TTL === "-1" ? null : Number(lease.grantedTTL) * 1000;
        return { type: "lease", ttlMs, keys: (lease.keys ?? []).map(bytesOf).toSorted(Buffer.compare) };
      }
      case "leases": {
        const { leases = [] } = await gateway.call<{ leases?: EtcdLease[] }>("lease/leases", {});
        return { type: "leases", ids: leases.map(({ ID }) => BigInt(ID)).toSorted(compareIds) };
      }
    }
  }

  /** Every revision has a change, so the watch has seen everything once it has seen the newest revision. */
  async #watch(from: number): Promise<Answer> {
    const { header } = await this.#gateway.call<Answered>("kv/range", {
      key: base64(ALL_KEYS.start),
      count_only: true,
    });
    const newest = this.#json.revisionOf(header.revision);
    if (newest < from) return { type: "changes", changes: [] };
    const create = { ...rangeOf(ALL_KEYS), start_revision: this.#json.revision(from), prev_kv: true };
    const changes: Change[] = [];
    for await (const answer of this.#gateway.stream<WatchAnswer>("watch", { create_request: create })) {
      if (answer.canceled === true) return refused("SYNOD_ERR_COMPACTED");
      for (const event of answer.events ?? []) {
        const revision = this.#json.revisionOf(event.kv.mod_revision);
        const record = event.type === "DELETE" ? null : this.#json.recordOf(event.kv);
        const previous = event.prev_kv === undefined ? null : this.#json.recordOf(event.prev_kv);
        changes.push({ key: bytesOf(event.kv.key), revision, record, previous });
      }
      if (changes.at(-1)?.revision === newest) return { type: "changes", changes };
    }
    throw new Error("etcd ended the watch");
  }
}

function leaseAnswer(type: "leaseGranted" | "leaseRenewed", { ID, TTL }: EtcdLease): Answer {
  return { type, id: BigInt(ID), ttlMs: Number(TTL) * 1000 };
}
