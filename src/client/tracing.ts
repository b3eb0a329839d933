// OpenTelemetry spans. The application passes its tracer, so the client needs no OpenTelemetry package.
//
// A `TracingChannel` of node:diagnostics_channel would not do. Its subscriber can make a span active only through a
// private field of the SDK, or the experimental `attach` (https://github.com/open-telemetry/opentelemetry-js/issues/6088).
// Without an active span, the work under a lock would not appear below that lock.

/** The part of OpenTelemetry's `Tracer` that synod uses. The result of `trace.getTracer("synod")` fits it. */
export interface Tracer {
  startActiveSpan<T>(name: string, options: { kind: number; attributes: Attributes }, run: (span: Span) => T): T;
}

/** The part of OpenTelemetry's `Span` that synod uses. */
export interface Span {
  setAttribute(name: string, value: string): unknown;
  setStatus(status: { code: number }): unknown;
  end(): void;
}

/** The attributes of a span. */
export type Attributes = Record<string, string | number>;

// The values of `SpanKind` and `SpanStatusCode` in @opentelemetry/api.
const KIND_INTERNAL = 0;
const KIND_CLIENT = 2;
const STATUS_ERROR = 2;

/** These calls last as long as the application's functions, so a dashboard must not count them as database latency. */
const WAIT_FOR_APPLICATION = new Set([
  "withLock",
  "withLocks",
  "withSemaphore",
  "whileLeading",
  "sharePartitions",
  "oncePerTick",
  "close",
]);

/** Runs a public call, such as `put`, in a span. `key` includes the namespace. */
export function inCallSpan<T>(
  tracer: Tracer | undefined,
  method: string,
  key: string | undefined,
  call: () => Promise<T>,
): Promise<T> {
  if (tracer === undefined) return call();
  const attributes: Attributes = key === undefined ? {} : { "synod.key": key };
  const options = WAIT_FOR_APPLICATION.has(method)
    ? { kind: KIND_INTERNAL, attributes }
    : { kind: KIND_CLIENT, attributes: { ...attributes, "db.system.name": "synod", "db.operation.name": method } };
  return tracer.startActiveSpan(`synod.${method}`, options, (span) => endAfter(span, call));
}

/**
 * Runs the work under a lock in a span. A function that throws because it was asked to stop has not failed, or every
 * graceful shutdown of a leader would show as an error.
 */
export function inHeldLockSpan<T>(
  tracer: Tracer | undefined,
  { name, token }: { readonly name: string; readonly token: number },
  holder: { readonly interruption: "stop" | "loss" | "trouble" | null },
  work: () => Promise<T>,
): Promise<T> {
  if (tracer === undefined) return work();
  const options = { kind: KIND_INTERNAL, attributes: { "synod.key": name, "synod.fencing_token": token } };
  const hasFailed = (): boolean => holder.interruption !== "stop";
  return tracer.startActiveSpan("synod.lock.held", options, (span) => endAfter(span, work, hasFailed));
}

/** Runs `run` and ends the span. It records only an error's type, because the message can quote a stored value. */
async function endAfter<T>(span: Span, run: () => Promise<T>, hasFailed = () => true): Promise<T> {
  try {
    return await run();
  } catch (error) {
    if (hasFailed()) {
      const { code, name } = Object(error) as Record<string, unknown>;
      span.setAttribute("error.type", [code, name].find((each) => typeof each === "string") ?? "_OTHER");
      span.setStatus({ code: STATUS_ERROR });
    }
    throw error;
  } finally {
    span.end();
  }
}
