import { type EtcdPlugin, etcdPlugin } from "./etcd-plugin.ts";
import type { EtcdPluginOptions } from "./settings.ts";
import { startStore, type StoreOptions } from "../../server/process/start-store.ts";
import type { RunningMember } from "../../server/process/start.ts";
import type { StoreService } from "../../server/service/store-service.ts";

export interface NodeOptions extends StoreOptions, EtcdPluginOptions {}
export interface RunningNode extends RunningMember<StoreService>, Pick<EtcdPlugin, "removed"> {}

/** Starts the member of `synod node` and `synod etcd`: the store, with etcd plugged in. Throws `SynodError`. */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const etcd = await etcdPlugin(options);
  return { ...(await startStore(options, etcd)), removed: etcd.removed };
}
