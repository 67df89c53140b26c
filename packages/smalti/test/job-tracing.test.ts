import * as api from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } from '@opentelemetry/core';
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import { afterAll, beforeEach, expect, it } from 'vitest';
import { testCluster } from '../src/testing.ts';

const exporter = new InMemorySpanExporter();
api.context.setGlobalContextManager(new AsyncLocalStorageContextManager());
api.propagation.setGlobalPropagator(
  new CompositePropagator({ propagators: [new W3CTraceContextPropagator(), new W3CBaggagePropagator()] }),
);
api.trace.setGlobalTracerProvider(
  new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }),
);
beforeEach(() => exporter.reset());
afterAll(() => {
  for (const each of [api.context, api.propagation, api.trace]) each.disable();
});

/** Runs `work` in a span with baggage, and returns the span's context. */
function inRequest(user: string, work: () => Promise<unknown>): Promise<api.SpanContext> {
  const context = api.propagation.setBaggage(
    api.ROOT_CONTEXT,
    api.propagation.createBaggage({ user: { value: user } }),
  );
  return api.trace.getTracer('shop').startActiveSpan('request', {}, context, async (span) => {
    await work();
    return span.spanContext();
  });
}

it("each attempt runs in a span below the producer's, with its baggage, also after a transaction on a client", async () => {
  await using cluster = await testCluster();
  const client = await cluster.connect();
  const producer = client.queue('mails', { telemetry: api });
  const worker = cluster.node('n2').queue('mails', { telemetry: api });
  const users: unknown[] = [];
  const handle = async ({ value, attempt }: { value: unknown; attempt: number }) => {
    await cluster.sleep(10);
    users.push(api.propagation.getActiveBaggage()?.getEntry('user')?.value);
    if (value === 'traced' && attempt === 1) throw new RangeError('no');
  };
  await inRequest('operator', async () => void worker.work(handle, { retryMs: 0 }));
  const request = await inRequest('ada', () => client.transaction((tx) => tx.on(producer).put('traced')));
  await cluster.advance(100);
  await producer.put('plain');
  await cluster.advance(100);
  expect(users).toEqual(['ada', 'ada', undefined]);
  const spans = exporter.getFinishedSpans();
  expect(
    spans.map((span) => [
      span.name,
      span.kind,
      span.parentSpanContext?.spanId,
      span.attributes['error.type'],
    ]),
  ).toEqual([
    ['process mails', api.SpanKind.CONSUMER, request.spanId, 'RangeError'],
    ['process mails', api.SpanKind.CONSUMER, request.spanId, undefined],
    ['process mails', api.SpanKind.CONSUMER, undefined, undefined],
  ]);
  expect([spans[0]?.status.code, spans[1]?.spanContext().traceId]).toEqual([
    api.SpanStatusCode.ERROR,
    request.traceId,
  ]);
});

it('a span is an error if its handler returns after the time limit, or after it has failed its job', async () => {
  await using cluster = await testCluster({ nodes: 1 });
  const queue = cluster.node('n1').queue('mails', { telemetry: api, attempts: 1, timeLimitMs: 100 });
  void queue.work((job) =>
    job.value === 'slow' ? cluster.sleep(200) : job.retry(0, { error: new RangeError('no') }),
  );
  await queue.putAll(['slow', 'failed']);
  await cluster.advance(1_000);
  expect(exporter.getFinishedSpans().map(({ attributes }) => attributes['error.type'])).toEqual([
    'TIMEOUT',
    'RangeError',
  ]);
});

it('a context that is too large keeps its parent, and a queue needs the whole module', async () => {
  await using cluster = await testCluster({ nodes: 1 });
  const queue = cluster.node('n1').queue('mails', { telemetry: api });
  const { traceId, spanId } = await inRequest('x'.repeat(2_000), () => queue.put('job'));
  const job = await queue.take();
  expect(job?.traceContext).toEqual({ traceparent: `00-${traceId}-${spanId}-01` });
  await job?.done();
  expect(() =>
    cluster.node('n1').queue('mails', { telemetry: api.trace.getTracer('shop') as never }),
  ).toThrow('the whole module');
});
