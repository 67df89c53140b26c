import type {
  BatchObservableCallback,
  Context,
  Histogram,
  Meter,
  MetricOptions,
  Observable,
  Span,
  SpanOptions,
  Tracer,
} from '@opentelemetry/api';
import * as api from '@opentelemetry/api';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { cursor, SmaltiError, silentLogger, toGroupId } from '@smalti/core';
import { adaptMeter, allMetrics, CommandTracer, NodeMetrics, reportMetrics } from '@smalti/node/internal';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

/** A `Meter` that records its measurements. */
class RecordingMeter {
  readonly options = new Map<string, MetricOptions | undefined>();
  readonly records: [name: string, value: number, attributes: unknown][] = [];
  readonly callbacks = new Set<BatchObservableCallback>();

  readonly meter = {
    createHistogram: (name: string, options?: MetricOptions): Histogram => {
      this.options.set(name, options);
      return { record: (value, attributes) => this.records.push([name, value, attributes]) };
    },
    createObservableGauge: (name: string, options?: MetricOptions) => this.#observable(name, options),
    createObservableCounter: (name: string, options?: MetricOptions) => this.#observable(name, options),
    addBatchObservableCallback: (callback: BatchObservableCallback) => this.callbacks.add(callback),
    removeBatchObservableCallback: (callback: BatchObservableCallback) => this.callbacks.delete(callback),
  } as unknown as Meter;

  #observable(name: string, options?: MetricOptions): Observable {
    this.options.set(name, options);
    return { name } as unknown as Observable;
  }

  /** Returns what a metric reader would collect now. */
  collect(): string[] {
    const seen: string[] = [];
    this.records.length = 0;
    for (const callback of this.callbacks) {
      void callback({
        observe: (metric, value, attributes) => {
          const { name } = metric as unknown as { readonly name: string };
          seen.push(`${name} ${JSON.stringify(attributes)} ${value}`);
        },
      });
    }
    return seen;
  }
}

describe('a Meter', () => {
  let shown: RecordingMeter;
  let metrics: NodeMetrics;
  let stop: () => void;

  beforeEach(() => {
    shown = new RecordingMeter();
    metrics = new NodeMetrics(fakeService(new FakeGroup()));
    stop = reportMetrics(shown.meter, metrics.all, () => [
      { attributes: { node: 'n1' }, measured: metrics.read() },
    ]);
  });

  it('gets all the metrics that Prometheus gets, with their units', () => {
    expect([...shown.options.keys()].sort()).toEqual(allMetrics.map(({ name }) => name).sort());
    expect(shown.options.get('smalti.log.size')).toMatchObject({ unit: 'By' });
    expect(shown.options.get('smalti.command.duration')).toMatchObject({
      unit: 's',
      advice: { explicitBucketBoundaries: expect.arrayContaining([0.0005, 10]) },
    });
  });

  it('gets values when it collects, and none after the node is closed', () => {
    metrics.meter.count('group.commands', 3, { outcome: 'applied' });
    expect(shown.collect()).toContain('smalti.commands {"node":"n1","outcome":"applied"} 3');
    expect(shown.collect()).toContain('smalti.term {"node":"n1"} 2');
    stop();
    expect(shown.collect()).toEqual([]);
  });

  it('loses the callback of a closed node after one more collection', async () => {
    shown.collect();
    stop();
    shown.collect();
    await vi.waitFor(() => expect(shown.callbacks.size).toBe(0));
  });

  it('gets each observation once', () => {
    metrics.meter.observeMany?.('group.command_ms', 2, 3);
    metrics.meter.observeMany?.('group.command_ms', 200, 1);
    shown.collect();
    const at = { node: 'n1' };
    const name = 'smalti.command.duration';
    expect(shown.records).toEqual([...Array(3).fill([name, 0.002, at]), [name, 0.2, at]]);
    shown.collect();
    expect(shown.records).toEqual([]);
  });

  it('gets a representative sample if there are too many observations', () => {
    let slow = 0;
    for (let round = 0; round < 10; round++) {
      metrics.meter.observeMany?.('group.command_ms', 2, 99_000);
      metrics.meter.observeMany?.('group.command_ms', 200, 1_000);
      shown.collect();
      expect(shown.records.length).toBeLessThanOrEqual(1_001);
      slow += shown.records.filter(([, value]) => value > 0.1).length;
    }
    expect(slow).toBeGreaterThanOrEqual(99);
    expect(slow).toBeLessThanOrEqual(100);
  });
});

describe('a Meter of a program that assembles its own node', () => {
  it('gets the measurements of the node’s components, and of each group while it is open', async () => {
    const shown = new RecordingMeter();
    const meter = adaptMeter(shown.meter);
    meter.count('group.commands', 3, { outcome: 'applied' });
    expect(shown.collect()).toEqual([]);
    const groups = ['a1', 'b2'].map((id) => {
      const group = new FakeGroup();
      const status = group.status();
      group.status = () => ({ ...status, group: toGroupId(id.repeat(32)) });
      meter.joined?.(group);
      return group;
    });
    groups[1]?.pendingEvents.push({ type: 'leader', leader: 'n1' as never, term: 2 as never, time: 0 });
    await vi.waitFor(() => expect(groups[1]?.pendingEvents).toEqual([]));
    const [one, other] = [`"group":"${'a1'.repeat(32)}"`, `"group":"${'b2'.repeat(32)}"`];
    const seen = shown.collect();
    expect(seen).toContain('smalti.commands {"node":"n1","outcome":"applied"} 3');
    expect(seen).toContain(`smalti.term {"node":"n1",${one}} 2`);
    expect(seen).toContain(`smalti.leader.changes {"node":"n1",${one}} 0`);
    expect(seen).toContain(`smalti.leader.changes {"node":"n1",${other}} 1`);
    expect(seen.join('\n')).not.toContain('smalti.keys');
    for (const group of groups) group.pendingEvents.push(null);
    await vi.waitFor(() => expect(shown.collect()).toEqual([]));
  });
});

interface RecordedSpan {
  readonly name: string;
  readonly above: api.SpanContext | undefined;
  readonly attributes: Record<string, unknown>;
  failed: boolean;
  ended: boolean;
}

/** Returns a `Tracer` that records its spans. */
function recordingTracer(spans: RecordedSpan[]): Tracer {
  const startSpan = (name: string, options?: SpanOptions, context?: Context): Span => {
    const above = context === undefined ? undefined : api.trace.getSpanContext(context);
    const span: RecordedSpan = {
      name,
      above,
      attributes: { ...options?.attributes },
      failed: false,
      ended: false,
    };
    spans.push(span);
    const made: Partial<Span> = {
      setAttribute: (key, value) => {
        span.attributes[key] = value;
        return made as Span;
      },
      setStatus: ({ code }) => {
        span.failed = code === api.SpanStatusCode.ERROR;
        return made as Span;
      },
      end: () => {
        span.ended = true;
      },
    };
    return made as Span;
  };
  return { startSpan } as Tracer;
}

describe('a Tracer', () => {
  const traceId = '0af7651916cd43dd8448eb211c80319c';
  const traceparent = `00-${traceId}-b7ad6b7169203331-01`;
  let spans: RecordedSpan[];
  let group: FakeGroup;
  let server: HttpServer;
  let url: string;

  beforeEach(async () => {
    api.propagation.setGlobalPropagator(new W3CTraceContextPropagator());
    spans = [];
    group = new FakeGroup();
    const service = fakeService(group);
    service.tracer = new CommandTracer(recordingTracer(spans), api, 'n1');
    server = new HttpServer(service, silentLogger);
    url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}/kv/a`;
  });

  afterEach(async () => {
    api.propagation.disable();
    await server.close(10);
  });

  const put = async (headers: Record<string, string>): Promise<number> =>
    (await fetch(url, { method: 'PUT', body: 'a secret', headers })).status;

  it('gets a span for each request that is part of a trace', async () => {
    expect(await put({ traceparent })).toBe(204);
    expect((await fetch(url, { headers: { traceparent } })).status).toBe(200);
    expect(spans).toEqual([
      {
        name: 'smalti set',
        above: { traceId, spanId: 'b7ad6b7169203331', traceFlags: 1, isRemote: true },
        attributes: {
          'db.system.name': 'smalti',
          'db.operation.name': 'set',
          'smalti.node': 'n1',
          'smalti.outcome': 'done',
          'smalti.index': 1,
        },
        failed: false,
        ended: true,
      },
      expect.objectContaining({ name: 'smalti get', ended: true }),
    ]);
  });

  it('gets the outcome of the request', async () => {
    group.failures.push(new SmaltiError('UNKNOWN_OUTCOME', 'late', { outcome: 'unknown' }));
    expect(await put({ traceparent })).toBe(503);
    const attributes = { 'smalti.outcome': 'unknown', 'error.type': 'UNKNOWN_OUTCOME' };
    expect(spans).toMatchObject([{ failed: true, ended: true, attributes }]);
  });

  it.each([
    ['none', {}],
    ['anything', { traceparent: 'anything' }],
  ])('gets no span if the header is %s', async (_, headers) => {
    expect(await put(headers as Record<string, string>)).toBe(204);
    expect(spans).toEqual([]);
  });

  it('gets a span for each command of the program itself, as a child of the active span', async () => {
    const tracer = new CommandTracer(recordingTracer(spans), null, 'n1');
    const answer = await tracer.ofProgram('hset', async () => ({ at: cursor(2, 9), result: 'x' }));
    expect(answer.result).toBe('x');
    expect(spans).toMatchObject([{ name: 'smalti hset', attributes: { 'smalti.index': 9 }, ended: true }]);
  });
});
