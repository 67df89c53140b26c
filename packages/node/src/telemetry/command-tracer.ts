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
    const api = this.#api;
    if (header === undefined || api === null) return work();
    const place = ignoringFailure(() => {
      const active = api.context.active();
      // If the program instruments HTTP, the request already has a span.
      if (api.trace.getSpan(active) !== undefined) return { kind: SPAN_KIND.internal, context: active };
      const context = api.propagation.extract(active, { traceparent: header });
      return api.trace.getSpan(context) === undefined ? undefined : { kind: SPAN_KIND.server, context };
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
