import type { Cursor } from '@smalti/core';
import type { KvTracer } from '../service/index.ts';
import type { OpenTelemetryApi, OpenTelemetrySpan, OpenTelemetryTracer } from './open-telemetry.ts';

/** As `SpanKind` and `SpanStatusCode` have them. */
const KIND = { internal: 0, server: 1, client: 2 } as const;
const FAILED = 2;

/** What a command or a query ends with. */
interface Ended {
  readonly at: Cursor;
}

/** Makes a span of each command, with what became of it. Keys and values are in none. */
export class CommandTracer implements KvTracer {
  readonly #tracer: OpenTelemetryTracer;
  readonly #api: OpenTelemetryApi | null;
  readonly #node: string;

  /** @param api without it nothing is known of the spans of others. */
  constructor(tracer: OpenTelemetryTracer, api: OpenTelemetryApi | null, node: string) {
    this.#tracer = tracer;
    this.#api = api;
    this.#node = node;
  }

  ofProgram<Answer extends Ended>(operation: string, work: () => Promise<Answer>): Promise<Answer> {
    return this.#follow(operation, KIND.client, undefined, work);
  }

  ofRequest<Answer extends Ended>(
    operation: string,
    header: string | undefined,
    work: () => Promise<Answer>,
  ): Promise<Answer> {
    const parent = traceParentOf(header);
    const api = this.#api;
    if (parent === null || api === null) return work();
    const active = api.context.active();
    // Whoever traces all of HTTP here has made a span of the request already.
    if (api.trace.getSpan(active) !== undefined) return this.#follow(operation, KIND.internal, active, work);
    const above = api.trace.setSpanContext(active, { ...parent, isRemote: true });
    return this.#follow(operation, KIND.server, above, work);
  }

  async #follow<Answer extends Ended>(
    operation: string,
    kind: number,
    context: object | undefined,
    work: () => Promise<Answer>,
  ): Promise<Answer> {
    const attributes = {
      'db.system.name': 'smalti',
      'db.operation.name': operation,
      'smalti.node': this.#node,
    };
    const span = this.#tracer.startSpan(`smalti ${operation}`, { kind, attributes }, context);
    try {
      const answer = await work();
      span.setAttribute('smalti.outcome', 'done');
      span.setAttribute('smalti.index', answer.at.index);
      return answer;
    } catch (error) {
      tellFailure(span, error);
      throw error;
    } finally {
      span.end();
    }
  }
}

function tellFailure(span: OpenTelemetrySpan, error: unknown): void {
  const { code, outcome } = error as { readonly code?: unknown; readonly outcome?: unknown };
  span.setAttribute(
    'smalti.outcome',
    outcome === 'not-applied' || outcome === 'unknown' ? outcome : 'failed',
  );
  span.setAttribute('error.type', typeof code === 'string' ? code : 'INTERNAL');
  span.setStatus({ code: FAILED });
}

/** The span of somebody else that a request belongs to, as the W3C has it. */
interface TraceParent {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceFlags: number;
}

const HEADER = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;

/** Reads a header `traceparent`. Null if there is none, or none that can be: then it is as if there were none. */
function traceParentOf(header: string | undefined): TraceParent | null {
  const [, version, traceId = '', spanId = '', flags = '', more] = HEADER.exec(header?.trim() ?? '') ?? [];
  if (version === undefined || version === 'ff' || (version === '00' && more !== undefined)) return null;
  if (/^0+$/.test(traceId) || /^0+$/.test(spanId)) return null;
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16) };
}
