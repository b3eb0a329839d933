import type { EtcdLogins } from "../../server/gate/anonymous.ts";
import type { StoreService } from "../../server/service/store-service.ts";
import { catchUp } from "../read-barrier.ts";

/** Tells the gate whether etcd's authentication is enabled, even on a member without an etcd port. */
export class RequiredLogins implements EtcdLogins {
  readonly #service: StoreService;
  readonly #hasRootPassword: boolean;
  #hasCaughtUp = false;
  #catchingUp: Promise<void> | null = null;

  constructor(service: StoreService, hasRootPassword: boolean) {
    this.#service = service;
    this.#hasRootPassword = hasRootPassword;
  }

  get areRequired(): boolean {
    return this.#hasRootPassword || this.#service.member?.state.users.enabled === true;
  }

  /** A member that has just started or joined can forward writes long before it has learned about the users. */
  catchUp(): Promise<void> | null {
    // While some writes wait, later ones wait too, so that they keep their order.
    if (this.#catchingUp !== null || (this.#hasCaughtUp ||= this.#service.health().ready)) return this.#catchingUp;
    return (this.#catchingUp = catchUp(this.#service)
      .then(() => void (this.#hasCaughtUp = true))
      .finally(() => (this.#catchingUp = null)));
  }
}
