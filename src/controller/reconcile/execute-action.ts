import type { KubernetesObject, V1ConfigMap, V1PersistentVolumeClaim, V1Pod, V1Secret } from "@kubernetes/client-node";
import { SynodError } from "../../base/errors/synod-error.ts";
import { drawClusterId } from "../../engine/cluster/cluster-id.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { type Credentials, writeCredentials } from "../credentials/credentials.ts";
import type { KubeClient } from "../kube/client.ts";
import { KubeError, tolerate } from "../kube/kube-error.ts";
import { isKind, type Kind, type Place } from "../kube/resources.ts";
import { protection } from "../manifests/kept-objects.ts";
import { claimSelectorText } from "../manifests/labels.ts";
import { ownerReference } from "../manifests/owner.ts";
import type { MemberCalls } from "../member-api/member-calls.ts";
import type { Action, MemberInPod } from "../plan/actions.ts";
import type { KeptObject, Observed } from "../plan/observed.ts";
import {
  claimName,
  claimOrdinalOf,
  KEY_ANNOTATION,
  namesOf,
  NODE_ANNOTATION,
  POD_RETRY_ANNOTATION,
  podName,
  REQUESTED_SIZE_ANNOTATION,
  ROLE_LABEL,
  SCHEDULING_RETRY_ANNOTATION,
} from "../resource/names.ts";
import { bootstrapOf, makeBootstrap } from "./bootstrap-config-map.ts";
import { drawKey } from "../../security/cluster-key/key.ts";
import { announcement, makeSecret, readKeys, secretPatch, type KeyOrigin } from "./key-secret.ts";
import { observePod } from "./observe-objects.ts";
import type { UrlOf } from "./observe-members.ts";
import { claimMetadataPatch } from "../manifests/claim-metadata.ts";
import type { ClusterKeys } from "../member-api/cluster-keys.ts";
import type { MemberClient } from "../../engine/calls/member-client.ts";

type Of<Type extends Action["type"]> = Extract<Action, { readonly type: Type }>;

export interface ActorOptions {
  readonly client: KubeClient;
  readonly calls: MemberCalls;
  readonly credentials: Credentials;
  readonly urlOf: UrlOf;
  readonly lastKeys: ClusterKeys | null;
  /** Throws `SYNOD_ERR_STOPPING` if this process no longer holds the Lease. Called immediately before each write. */
  readonly assertHeld: () => void;
}

/**
 * Carries out the actions of a plan that was made from `observed`. Each action carries the state it was planned
 * against. Objects are changed and deleted by uid or version, and members refuse a change that specifies a
 * configuration other than their own. So an outdated action fails with `conflict` or a coded error and changes nothing,
 * and the next pass makes a new plan.
 */
export class Actor {
  readonly #options: ActorOptions;
  readonly #observed: Observed;
  readonly #namespace: string;
  readonly #name: string;

  constructor(options: ActorOptions, observed: Observed) {
    this.#options = options;
    this.#observed = observed;
    ({ namespace: this.#namespace, name: this.#name } = observed.cluster.metadata);
  }

  async act(action: Action): Promise<void> {
    const { client } = this.#options;
    const { nowMs } = this.#observed;
    this.#options.assertHeld();
    switch (action.type) {
      case "apply":
      case "shareConnect":
        return void (await client.apply(action.object));
      case "recreateStatefulSet":
        await client.apply(action.dryRun, { dryRun: true });
        this.#options.assertHeld();
        return client.delete(this.#at("StatefulSet", namesOf(this.#name).statefulSet), { uid: action.uid }, "Orphan");
      case "deleteObject":
        return this.#deleteObject(action);
      case "writeCredentials":
        return writeCredentials(client, this.#options.credentials, this.#options.assertHeld);
      case "createKey":
        return this.#createKey(action);
      case "rotateKey":
        return this.#rotateKey(action);
      case "dropPreviousKey":
        return this.#dropPreviousKey();
      case "createBootstrap":
        return this.#createBootstrap(action);
      case "deleteBootstrap":
        return this.#deleteBootstrap(action);
      case "deletePod":
        return client.delete(this.#at("Pod", action.name), { uid: action.uid });
      case "deleteClaim":
        return client.delete(this.#at("PersistentVolumeClaim", action.name), { uid: action.uid });
      case "abandonClaim":
        return this.#abandonClaim(action);
      case "labelClaim":
        return this.#patchClaim(action.name, ({ metadata }) => ({
          metadata: claimMetadataPatch(this.#observed.cluster, metadata),
        }));
      case "recordNode":
        return this.#patchClaim(action.name, () => ({ metadata: { annotations: { [NODE_ANNOTATION]: action.node } } }));
      case "touchStatefulSet":
        return this.#touchStatefulSet(action);
      case "touchClaim":
        return this.#patchClaim(action.name, () => ({
          metadata: { annotations: { [SCHEDULING_RETRY_ANNOTATION]: action.at } },
        }));
      case "resizeClaim":
        return this.#patchClaim(action.name, () => ({
          metadata: { annotations: { [REQUESTED_SIZE_ANNOTATION]: `${action.size} ${action.at}` } },
          spec: { resources: { requests: { storage: action.size } } },
        }));
      case "own":
        return this.#own(action);
      case "protect":
        return void (await client.patch(this.#at("PersistentVolumeClaim", action.name), {
          metadata: { uid: action.uid, ...protection(this.#name) },
        }));
      case "announceKey":
        return this.#patchPod(action.pod, { annotations: { [KEY_ANNOTATION]: announcement(action.key, nowMs) } });
      case "labelLeader":
        if (action.leads) return this.#patchPod(action.pod, { labels: { [ROLE_LABEL]: "leader" } });
        // The former leader's pod is often terminating, and may be gone by now.
        return void (await this.#patchPod(action.pod, { labels: { [ROLE_LABEL]: null } }).catch(tolerate("notFound")));
      case "sendPeerAddresses":
        return this.#sendPeerAddresses(action);
      case "forgetArchive":
        return this.#contact().forgetArchive();
      default:
        return this.#actOnMember(action);
    }
  }

  /** Carries out an action through the members' API. Any member forwards a membership change to the leader. */
  async #actOnMember(
    action: Of<
      "bootstrap" | "addLearner" | "changeAddress" | "promote" | "removeMember" | "transferLeadership" | "resetMember"
    >,
  ): Promise<void> {
    const { calls } = this.#options;
    switch (action.type) {
      case "bootstrap":
        return this.#bootstrap(action);
      case "addLearner":
      case "changeAddress":
        return this.#addMember(action);
      case "promote":
        return void (await this.#contact().promote(action.id, {
          configuration: action.configuration,
          replaces: action.replaces ?? undefined,
        }));
      case "removeMember":
        return void (await this.#contact().remove(action.id, { configuration: action.configuration }));
      case "transferLeadership":
        return void (await this.#contact().transferLeadership(action.to));
      case "resetMember":
        // `force` skips the member's own quorum check, because the plan has checked the quorum, and a corrupt member
        // may not know its peers.
        return void (await calls.changes(await this.#verifyPod(action)).reset(action.memberId, { force: true }));
    }
  }

  /**
   * Sends the addresses without waiting, because a partitioned member takes seconds to answer. If the call fails, the
   * member still finds its peers through DNS.
   */
  #sendPeerAddresses({ to, peers }: Of<"sendPeerAddresses">): void {
    const { calls, urlOf } = this.#options;
    const addresses = peers.map((peer) => ({ id: peer.id as MemberId, address: new URL(urlOf(peer)).host }));
    calls
      .changes(urlOf(to))
      .probePeers(addresses)
      .catch(() => {});
  }

  async #deleteObject({ kind, name, uid }: Of<"deleteObject">): Promise<void> {
    if (!isKind(kind)) throw new KubeError("invalid", `The controller does not manage objects of kind "${kind}".`);
    await this.#options.client.delete(this.#at(kind, name), { uid });
  }

  async #createKey({ rotatedAt }: Of<"createKey">): Promise<void> {
    const { client, credentials, lastKeys } = this.#options;
    const { cluster, nowMs } = this.#observed;
    const keys = { current: drawKey(), previous: lastKeys?.current ?? null };
    const secret = makeSecret(cluster, keys, { madeMs: nowMs, rotatedAt }, credentials.keyFiles);
    // If another controller has created the key Secret first, the next pass uses that one.
    await client.create(secret).catch(tolerate("alreadyExists"));
  }

  async #rotateKey({ rotatedAt }: Of<"rotateKey">): Promise<void> {
    await this.#patchSecret((secret) => {
      const made = { madeMs: this.#observed.nowMs, rotatedAt };
      return { keys: { current: drawKey(), previous: readKeys(secret)?.current ?? null }, made };
    });
  }

  async #dropPreviousKey(): Promise<void> {
    await this.#patchSecret((secret) => {
      const keys = readKeys(secret);
      return keys === null ? null : { keys: { ...keys, previous: null }, made: null };
    });
  }

  /**
   * Changes the Secret only if it is the one that the plan was made from, and only if nobody changed it since it was
   * read.
   */
  async #patchSecret(
    change: (secret: V1Secret) => { keys: ClusterKeys; made: KeyOrigin | null } | null,
  ): Promise<void> {
    const { client, assertHeld } = this.#options;
    const place = this.#at("Secret", namesOf(this.#name).keySecret);
    const secret = await client.get<V1Secret>(place);
    if (secret === null || secret.metadata?.uid !== this.#observed.secret?.uid) throw outdated(place.name);
    const changed = change(secret);
    assertHeld();
    if (changed !== null)
      await client.patch(place, secretPatch(secret.metadata?.resourceVersion ?? "", changed.keys, changed.made));
  }

  async #createBootstrap({ cluster, members }: Of<"createBootstrap">): Promise<void> {
    const record = makeBootstrap(this.#observed.cluster, cluster ?? drawClusterId(), members);
    await this.#options.client.create(record).catch(tolerate("alreadyExists"));
  }

  /** Deletes the bootstrap record, unless a fresh read shows a volume claim, or a StatefulSet that could create one. */
  async #deleteBootstrap({ uid }: Of<"deleteBootstrap">): Promise<void> {
    const { client, assertHeld } = this.#options;
    const names = namesOf(this.#name);
    const [claims, statefulSet] = await Promise.all([
      client.list<V1PersistentVolumeClaim>(
        { kind: "PersistentVolumeClaim", namespace: this.#namespace },
        { labelSelector: claimSelectorText() },
      ),
      client.get(this.#at("StatefulSet", names.statefulSet)),
    ]);
    const left = claims.items.some(({ metadata }) => claimOrdinalOf(this.#name, metadata?.name ?? "") !== null);
    if (left || statefulSet !== null) throw outdated(names.bootstrapConfigMap);
    assertHeld();
    await client.delete(this.#at("ConfigMap", names.bootstrapConfigMap), { uid });
  }

  /**
   * Sends the bootstrap record to a member. Reads it afresh, because it alone decides which members form the cluster.
   */
  async #bootstrap({ ordinal, memberId }: Of<"bootstrap">): Promise<void> {
    const { client, calls, urlOf, assertHeld } = this.#options;
    const name = namesOf(this.#name).bootstrapConfigMap;
    const record = await client.get<V1ConfigMap>(this.#at("ConfigMap", name));
    const pod = this.#observed.pods.find((one) => one.ordinal === ordinal);
    if (record === null || pod === undefined || pod.ip === null) throw outdated(name);
    assertHeld();
    const url = urlOf({ ...pod, ip: pod.ip });
    await calls.changes(url).bootstrap(memberId, bootstrapOf(record));
  }

  /** Adds a learner, or changes a member's address. */
  async #addMember(action: Of<"addLearner" | "changeAddress">): Promise<void> {
    const { address, memberId, configuration } = action;
    await this.#verifyPod(action);
    await this.#contact().add(address, { id: memberId, configuration });
  }

  /**
   * The URL of a member, after checking that the API server still has the same pod and that the process in it still has
   * the same member id. A member must not be added or reset on the basis of an earlier observation.
   */
  async #verifyPod({ ordinal, podUid, memberId }: MemberInPod): Promise<string> {
    const { client, calls, urlOf, assertHeld } = this.#options;
    const name = podName(this.#name, ordinal);
    const object = await client.get<V1Pod>(this.#at("Pod", name));
    const [pod] = object === null ? [] : observePod(this.#name, object);
    if (pod === undefined || pod.uid !== podUid || pod.terminating || pod.ip === null) throw outdated(name);
    const url = urlOf({ ...pod, ip: pod.ip });
    if ((await calls.status(url)).id !== memberId) throw outdated(name);
    assertHeld();
    return url;
  }

  /** The leader if it is known, otherwise any member that is serving requests. */
  #contact(): MemberClient {
    const { members, pods, bootstrap } = this.#observed;
    const serving = members.filter(
      ({ role, cluster }) =>
        role !== "fenced" &&
        role !== "removed" &&
        cluster !== null &&
        (bootstrap === null || cluster === bootstrap.cluster),
    );
    const contact = serving.find(({ role }) => role === "leader") ?? serving[0];
    const pod = pods.find(({ uid }) => uid === contact?.podUid);
    if (pod === undefined || pod.ip === null)
      throw new SynodError("SYNOD_ERR_NO_LEADER", `No member of ${this.#name} answered.`);
    return this.#options.calls.changes(this.#options.urlOf({ ...pod, ip: pod.ip }));
  }

  #at(kind: Kind, name: string): Place & { readonly name: string } {
    return { kind, namespace: this.#namespace, name };
  }

  #patchClaim(name: string, change: (claim: V1PersistentVolumeClaim) => object): Promise<void> {
    const uid = this.#observed.claims.find((one) => one.name === name)?.uid ?? "";
    return this.#patchKept({ kind: "PersistentVolumeClaim", name, uid }, change);
  }

  async #patchKept(
    { kind, name, uid }: Omit<KeptObject, "owned">,
    change: (live: KubernetesObject) => object,
  ): Promise<void> {
    const { client, assertHeld } = this.#options;
    const place = this.#at(kind, name);
    const live = await client.get(place);
    if (live === null || live.metadata?.uid !== uid) throw outdated(name);
    assertHeld();
    await client.patch(place, change(live));
  }

  async #abandonClaim({ ordinal, uid, node }: Of<"abandonClaim">): Promise<void> {
    const { client, assertHeld } = this.#options;
    const [namespace, name] = [this.#namespace, claimName(this.#name, ordinal)];
    const [returned, pod] = await Promise.all([
      client.get({ kind: "Node", name: node }),
      client.get<V1Pod>({ kind: "Pod", namespace, name: podName(this.#name, ordinal) }),
    ]);
    if (returned !== null || pod === null || pod.spec?.nodeName !== undefined) throw outdated(name);
    assertHeld();
    await client.delete({ kind: "PersistentVolumeClaim", namespace, name }, { uid });
  }

  async #own({ owned, ...object }: Of<"own">): Promise<void> {
    const { cluster } = this.#observed;
    await this.#patchKept(object, ({ metadata }) => {
      const others = (metadata?.ownerReferences ?? []).filter(({ uid }) => uid !== cluster.metadata.uid);
      // Omit blockOwnerDeletion: deleting the cluster need not wait for the volumes.
      const { apiVersion, kind, name: ownerName, uid } = ownerReference(cluster);
      const ownerReferences = owned ? [...others, { apiVersion, kind, name: ownerName, uid }] : others;
      return { metadata: { resourceVersion: metadata?.resourceVersion, ownerReferences } };
    });
  }

  async #touchStatefulSet({ at }: Of<"touchStatefulSet">): Promise<void> {
    const name = namesOf(this.#name).statefulSet;
    const uid = this.#observed.statefulSet?.uid;
    await this.#options.client.patch(this.#at("StatefulSet", name), {
      metadata: { uid, annotations: { [POD_RETRY_ANNOTATION]: at } },
    });
  }

  /** The uid precondition avoids patching a recreated pod with the same name. */
  async #patchPod(pod: string, metadata: object): Promise<void> {
    const uid = this.#observed.pods.find(({ name }) => name === pod)?.uid;
    await this.#options.client.patch(this.#at("Pod", pod), { metadata: { uid, ...metadata } });
  }
}

function outdated(name: string): KubeError {
  return new KubeError(
    "conflict",
    `${name} has changed since this action was planned. Nothing was changed; the next pass plans again.`,
  );
}
