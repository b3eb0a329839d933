import { context, trace } from "@opentelemetry/api";
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  type ReadableSpan,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-node";
import { onTestFinished } from "vitest";

/** Sets up the OpenTelemetry SDK for one test. `paths` lists the ended spans, as in `request > synod.put`. */
export function recordSpans() {
  const exporter = new InMemorySpanExporter();
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register({ propagator: null });
  onTestFinished(() => [trace, context].forEach((api) => api.disable()));
  const tracer = trace.getTracer("synod");
  const spans = (): ReadableSpan[] => exporter.getFinishedSpans();
  const pathOf = ({ name, parentSpanContext }: ReadableSpan): string => {
    const parent = spans().find((span) => span.spanContext().spanId === parentSpanContext?.spanId);
    return parent === undefined ? name : `${pathOf(parent)} > ${name}`;
  };
  const under = <T>(name: string, work: () => Promise<T>): Promise<T> =>
    tracer.startActiveSpan(name, (span) => work().finally(() => span.end()));
  return { tracer, spans, under, paths: () => spans().map(pathOf) };
}
