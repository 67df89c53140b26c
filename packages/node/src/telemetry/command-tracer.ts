import type { Cursor } from '@smalti/core';
import type { KvTracer } from '../service/node-service.ts';
import { ignoringFailure } from './ignoring-failure.ts';
import type { OpenTelemetryApi, OpenTelemetrySpan, OpenTelemetryTracer } from './open-telemetry.ts';

/** The values of OpenTelemetry's `SpanKind` and `SpanStatusCode`. */
const SPAN_KIND = { internal: 0, server: 1, client: 2 } as const;
const STATUS_ERROR = 2;

/** The result of a command or query. */
interface CallResult {
  readonly at: Cursor;
}

/**
 * Records a span, with its outcome, for each command. Spans never contain keys or values. A failing tracer
 * only loses its span.
 */
export class CommandTracer implements KvTracer {
  readonly #tracer: OpenTelemetryTracer;
  readonly #api: OpenTelemetryApi | null;
  readonly #nodeId: string;

  /** @param api the OpenTelemetry API, which is needed to link spans to a remote parent. */
  constructor(tracer: OpenTelemetryTracer, api: OpenTelemetryApi | null, node: string) {
    this.#tracer = tracer;
    this.#api = api;
    this.#nodeId = node;
  }

  ofProgram<Answer extends CallResult>(operation: string, work: () => Promise<Answer>): Promise<Answer> {
    return this.#runInSpan(operation, SPAN_KIND.client, undefined, work);
  }

  ofRequest<Answer extends CallResult>(
    operation: string,
    header: string | undefined,
    work: () => Promise<Answer>,
  ): Promise<Answer> {
    const parent = parseTraceParent(header);
    const api = this.#api;
    if (parent === null || api === null) return work();
    const place = ignoringFailure(() => {
      const active = api.context.active();
      // If the program instruments HTTP, the request already has a span.
      if (api.trace.getSpan(active) !== undefined) return { kind: SPAN_KIND.internal, context: active };
      return {
        kind: SPAN_KIND.server,
        context: api.trace.setSpanContext(active, { ...parent, isRemote: true }),
      };
    });
    return place === undefined ? work() : this.#runInSpan(operation, place.kind, place.context, work);
  }

  async #runInSpan<Answer extends CallResult>(
    operation: string,
    kind: number,
    context: object | undefined,
    work: () => Promise<Answer>,
  ): Promise<Answer> {
    const attributes = {
      'db.system.name': 'smalti',
      'db.operation.name': operation,
      'smalti.node': this.#nodeId,
    };
    const span = ignoringFailure(() =>
      this.#tracer.startSpan(`smalti ${operation}`, { kind, attributes }, context),
    );
    if (span == null) return await work();
    try {
      const answer = await work();
      ignoringFailure(() => span.setAttribute('smalti.outcome', 'done'));
      ignoringFailure(() => span.setAttribute('smalti.index', answer.at.index));
      return answer;
    } catch (error) {
      recordFailure(span, error);
      throw error;
    } finally {
      ignoringFailure(() => span.end());
    }
  }
}

function recordFailure(span: OpenTelemetrySpan, error: unknown): void {
  const { code, outcome } = Object(error) as { readonly code?: unknown; readonly outcome?: unknown };
  const ending = outcome === 'not-applied' || outcome === 'unknown' ? outcome : 'failed';
  ignoringFailure(() => span.setAttribute('smalti.outcome', ending));
  ignoringFailure(() => span.setAttribute('error.type', typeof code === 'string' ? code : 'INTERNAL'));
  ignoringFailure(() => span.setStatus({ code: STATUS_ERROR }));
}

/** The remote parent span of a request, as defined by W3C Trace Context. */
interface TraceParent {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceFlags: number;
}

const TRACEPARENT_PATTERN = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;

/** Parses a `traceparent` header. Returns null if it is missing or invalid. */
function parseTraceParent(header: string | undefined): TraceParent | null {
  const [, version, traceId = '', spanId = '', flags = '', more] =
    TRACEPARENT_PATTERN.exec(header?.trim() ?? '') ?? [];
  if (version === undefined || version === 'ff' || (version === '00' && more !== undefined)) return null;
  if (/^0+$/.test(traceId) || /^0+$/.test(spanId)) return null;
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16) };
}
