import { MAX_MARKED_TRACE_BYTES } from '@smalti/keyspace/internal/wire';
import { badOption } from '../../calls/option-checks.ts';
import { toStored, toText } from '../../calls/stored-text.ts';
import { warnOnce } from '../../calls/warnings.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { type Failure, toFailure } from './job-error.ts';

/** The headers of a trace context, such as `traceparent`. */
export type TraceContext = Readonly<Record<string, string>>;

/**
 * The part of the module `@opentelemetry/api` that a queue uses. Pass the result of
 * `import * as api from '@opentelemetry/api'`.
 */
export interface JobTelemetry {
  /** A worker extracts the producer's headers into this empty context. */
  readonly ROOT_CONTEXT: object;
  /** A producer reads its current context from this API. */
  readonly context: {
    /** Returns the context that `put` stores with its jobs. */
    active(): object;
  };
  /** This API converts between a context and the headers that a job stores. */
  readonly propagation: {
    /** Writes the headers of `context` into `carrier`. */
    inject(context: object, carrier: Record<string, string>): void;
    /** Returns `context` with the headers of `carrier` added. */
    extract(context: object, carrier: TraceContext): object;
  };
  /** A worker gets its tracer from this API. */
  readonly trace: {
    /** Returns the tracer that starts a span for each attempt. */
    getTracer(name: string): {
      startActiveSpan(
        name: string,
        options: object,
        context: object,
        run: (span: JobSpan) => unknown,
      ): unknown;
    };
  };
}

interface JobSpan {
  setAttribute(name: string, value: string): unknown;
  setStatus(status: { code: number }): unknown;
  end(): void;
}

/** The members of `Job` and `JobLease` that a span records. */
type TracedJob = Readonly<{ id: string; attempt: number; traceContext: TraceContext }>;
type TracedLease = Readonly<{ failure: Failure | undefined; lostReason: unknown }>;

/** The values of OpenTelemetry's `SpanKind.CONSUMER` and `SpanStatusCode.ERROR`. */
const [SPAN_KIND_CONSUMER, SPAN_STATUS_ERROR] = [4, 2];

/** Carries the OpenTelemetry context from a queue's producers to its workers. */
export class JobTracing {
  readonly #storedKey: StoredKey;
  readonly #api: JobTelemetry;

  /** @throws SmaltiError `BAD_OPTION` */
  constructor(at: StoredKey, api: JobTelemetry) {
    if (![api.ROOT_CONTEXT, api.context, api.propagation, api.trace].every(Boolean))
      throw badOption(
        at.where,
        'telemetry',
        api,
        "the whole module: import * as api from '@opentelemetry/api'",
      );
    this.#storedKey = at;
    this.#api = api;
  }

  /** Returns the active context in its stored form, which is empty if there is none. */
  capture(): string {
    const carrier: Record<string, string> = {};
    this.#api.propagation.inject(this.#api.context.active(), carrier);
    if (Object.keys(carrier).length === 0) return '';
    const whole = toStored(JSON.stringify(carrier), 'the trace context');
    if (whole.length <= MAX_MARKED_TRACE_BYTES) return whole;
    warnOnce(
      this.#storedKey,
      'telemetry',
      () =>
        `the trace context has ${whole.length} bytes, but the limit is ${MAX_MARKED_TRACE_BYTES}, so only traceparent is stored`,
    );
    return JSON.stringify({ traceparent: carrier.traceparent });
  }

  /**
   * Runs an attempt in a span whose parent is the producer's. Like all spans of Smalti, it contains no keys
   * or values.
   */
  during(job: TracedJob, lease: TracedLease, run: () => unknown): unknown {
    const { ROOT_CONTEXT, propagation, trace } = this.#api;
    const queue = toText(this.#storedKey.key);
    const attributes = {
      'messaging.system': 'smalti',
      'messaging.operation.type': 'process',
      'messaging.destination.name': queue,
      'messaging.message.id': job.id,
      'smalti.attempt': job.attempt,
    };
    const parent = propagation.extract(ROOT_CONTEXT, job.traceContext);
    const inSpan = async (span: JobSpan): Promise<unknown> => {
      let failure: Failure | undefined;
      try {
        const result = await run();
        failure = lease.failure ?? (lease.lostReason === undefined ? undefined : toFailure(lease.lostReason));
        return result;
      } catch (thrown) {
        failure = toFailure(thrown);
        throw thrown;
      } finally {
        if (failure !== undefined) {
          span.setAttribute('error.type', String(failure.error?.code ?? failure.error?.name ?? 'Error'));
          span.setStatus({ code: SPAN_STATUS_ERROR });
        }
        span.end();
      }
    };
    return trace
      .getTracer('smalti')
      .startActiveSpan(`process ${queue}`, { kind: SPAN_KIND_CONSUMER, attributes }, parent, inSpan);
  }
}
