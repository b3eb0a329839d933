/**
 * The operations of a history. test/simulation/linearizability/format.md documents the format for other programs. All
 * times are nanoseconds on one process's monotonic clock, so they are comparable across clients.
 */

/**
 * The result of a successful operation. A conditional operation that was refused counts as successful: it revealed
 * something about the state.
 */
export type Result =
  | { readonly is: "value"; readonly value: string; readonly revision: number }
  | { readonly is: "absent" }
  | { readonly is: "written"; readonly revision: number }
  | { readonly is: "refused" };

export type Outcome =
  | { readonly outcome: "ok"; readonly result: Result }
  /** The operation did not take effect and never will. */
  | { readonly outcome: "fail"; readonly code: string }
  /** The operation may have taken effect, may take effect later, or may never do so. */
  | { readonly outcome: "unknown"; readonly code: string };

/** The request of a client. Values written to one key are unique within a history. */
export type Request =
  | { readonly op: "read"; readonly key: string }
  | { readonly op: "write"; readonly key: string; readonly value: string }
  | { readonly op: "cas"; readonly key: string; readonly value: string; readonly prevRevision: number }
  | { readonly op: "delete"; readonly key: string }
  | { readonly op: "cad"; readonly key: string; readonly prevRevision: number };

/** One operation from call to return. */
export type Operation = Request &
  Outcome & {
    readonly client: number;
    /** Base URL or name of the member that received the request. If it was retried, the last member tried. */
    readonly member: string;
    readonly invokeNs: number;
    readonly returnNs: number;
  };

type AcknowledgedWrite = Operation & { readonly outcome: "ok"; readonly result: Extract<Result, { is: "written" }> };

/** Whether the store confirmed that the operation changed its key. */
export function isAcknowledgedWrite(operation: Operation): operation is AcknowledgedWrite {
  return operation.outcome === "ok" && operation.result.is === "written";
}
