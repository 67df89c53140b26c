/**
 * The subset of `@opentelemetry/api` that Smalti uses. Programs that use OpenTelemetry pass that package's
 * objects. Other programs need neither the package nor its types.
 */

export type OpenTelemetryAttributes = Readonly<Record<string, string | number>>;

interface InstrumentOptions {
  readonly description?: string;
  readonly unit?: string;
  readonly advice?: { explicitBucketBoundaries?: number[] };
}

/** An instrument whose values are collected through a callback. */
type Observable = object;

interface Observations {
  observe(instrument: Observable, value: number, attributes?: OpenTelemetryAttributes): void;
}

/** A `Meter`. */
export interface OpenTelemetryMeter {
  createHistogram(
    name: string,
    options?: InstrumentOptions,
  ): { record(value: number, attributes?: OpenTelemetryAttributes): void };
  createObservableCounter(name: string, options?: InstrumentOptions): Observable;
  createObservableGauge(name: string, options?: InstrumentOptions): Observable;
  addBatchObservableCallback(callback: (result: Observations) => void, observables: Observable[]): void;
  removeBatchObservableCallback(callback: (result: Observations) => void, observables: Observable[]): void;
}

/** A `Span`. */
export interface OpenTelemetrySpan {
  setAttribute(name: string, value: string | number): unknown;
  setStatus(status: { code: number }): unknown;
  end(): void;
}

/** A `Tracer`. */
export interface OpenTelemetryTracer {
  startSpan(
    name: string,
    options?: { kind?: number; attributes?: Record<string, string | number> },
    context?: object,
  ): OpenTelemetrySpan;
}

interface TracerProvider {
  getTracer(name: string, version: string): OpenTelemetryTracer;
  getDelegateTracer?(name: string, version: string): OpenTelemetryTracer | undefined;
}

/** The exports of `@opentelemetry/api`. */
export interface OpenTelemetryApi {
  readonly context: { active(): object };
  readonly propagation: { extract(context: object, carrier: Record<string, string>): object };
  readonly trace: {
    getSpan(context: object): object | undefined;
    getTracerProvider(): TracerProvider;
  };
  readonly metrics: { getMeter(name: string, version: string): OpenTelemetryMeter };
}
