import { cursor } from '@smalti/core';
import { expect, it } from 'vitest';
import { CommandTracer } from '../../src/telemetry/command-tracer.ts';
import { reportMetrics } from '../../src/telemetry/report-metrics.ts';

const boom = (): never => {
  throw new Error('boom');
};

it.each(['startSpan', 'setAttribute', 'setStatus', 'end'])(
  'a tracer whose %s throws changes no result',
  async (method) => {
    const span = { setAttribute() {}, setStatus() {}, end() {}, [method]: boom };
    const tracer = new CommandTracer({ startSpan: () => span, [method]: boom }, null, 'n1');
    const answer = { at: cursor(1, 1) };
    const failure = new Error('rejected');
    expect(await tracer.ofProgram('set', async () => answer)).toBe(answer);
    await expect(tracer.ofProgram('set', () => Promise.reject(failure))).rejects.toBe(failure);
  },
);

it('a meter that throws does not fail the end of reporting', () => {
  const meter = { addBatchObservableCallback() {}, removeBatchObservableCallback: boom };
  expect(reportMetrics(meter as never, [], () => [])).not.toThrow();
});
