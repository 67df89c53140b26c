import { type Index, SmaltiError, type Term } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { resolveLimits } from '../../src/api/defaults.ts';
import { Admission } from '../../src/calls/admission.ts';
import { HandleCalls } from '../../src/calls/handle-calls.ts';
import { Reads } from '../../src/calls/reads.ts';

/** Returns the reads of one handle, and the results that their callers receive. */
function oneHandle() {
  const { clock } = new Simulation().node('n').ports;
  const asked: number[] = [];
  const admission = new Admission(clock, resolveLimits(), {
    isFull: false,
    refusal: () => null,
    timeoutError: () => null,
  });
  const applied = () => ({ index: 0 as Index, term: 0 as Term });
  const context = { platform: { clock } as never, applied, offlineReason: () => null, wake: () => {} };
  const reads = new Reads(context, admission, (id) => asked.push(id));
  const calls = new HandleCalls();
  const results: string[] = [];
  const open = (name: string, signal?: AbortSignal): void =>
    reads.open(
      calls,
      signal === undefined ? {} : { signal },
      () => results.push(name),
      ({ code }) => results.push(`${name} ${code}`),
    );
  return { asked, reads, calls, results, open };
}

describe('strong reads of one handle', () => {
  it('name what they were waiting for when they time out', async () => {
    const sim = new Simulation();
    const { clock } = sim.node('n').ports;
    const admission = new Admission(clock, resolveLimits(), {
      isFull: false,
      refusal: () => null,
      timeoutError: () => null,
    });
    const applied = () => ({ index: 0 as Index, term: 0 as Term });
    const context = { platform: { clock } as never, applied, offlineReason: () => null, wake: () => {} };
    const reads = new Reads(context, admission, () => {});
    const calls = new HandleCalls();
    const failures = [300, 200, 100].map((timeoutMs) => {
      const failure = new Promise((resolve) =>
        reads.open(
          calls,
          { timeoutMs },
          () => resolve('answered'),
          ({ message }) => resolve(message),
        ),
      );
      reads.flush();
      return failure;
    });
    reads.ready(2, 7 as Index);
    reads.ready(3, 0 as Index);
    expect(await sim.complete(Promise.all(failures))).toEqual([
      expect.stringContaining('a leader to confirm'),
      expect.stringContaining('this node to apply entry 7'),
      expect.stringContaining('earlier calls'),
    ]);
  });

  it('are not blocked by an earlier read that was abandoned', () => {
    const { asked, reads, results, open } = oneHandle();
    const stop = new AbortController();
    open('first', stop.signal);
    reads.flush();
    open('second');
    reads.flush();
    expect(asked).toEqual([1, 2]);
    reads.ready(2, 0 as Index);
    expect(results).toEqual([]);
    stop.abort();
    expect(results).toEqual(['first ABORTED', 'second']);
  });

  it('end once each, even though ending one lets the next be answered', () => {
    const { reads, calls, results, open } = oneHandle();
    for (const name of ['first', 'second']) {
      open(name);
      reads.flush();
    }
    reads.ready(2, 0 as Index);
    reads.failAll(() => new SmaltiError('GROUP_CLOSED', 'over'));
    expect(results).toEqual(['first GROUP_CLOSED', 'second']);
    expect([reads.size, calls.pending.calls]).toEqual([0, 0]);
  });

  it('are answered once their index is applied, even if others in their batch were abandoned', () => {
    const { clock } = new Simulation().node('n').ports;
    const limits = resolveLimits({ maxHandlePending: 10_000, maxPending: 10_000 });
    const admission = new Admission(clock, limits, {
      isFull: false,
      refusal: () => null,
      timeoutError: () => null,
    });
    const at = { index: 0 as Index, term: 0 as Term };
    const context = {
      platform: { clock } as never,
      applied: () => at,
      offlineReason: () => null,
      wake: () => {},
    };
    const asked: number[] = [];
    const reads = new Reads(context, admission, (id) => asked.push(id));
    let answered = 0;
    for (let i = 0; i < 2_000; i++) {
      const stop = new AbortController();
      const open = (options: { signal?: AbortSignal }): void =>
        reads.open(
          new HandleCalls(),
          options,
          () => answered++,
          () => {},
        );
      open({});
      open({ signal: stop.signal });
      reads.flush();
      stop.abort();
      reads.ready(asked.at(-1) ?? 0, 9 as Index);
    }
    reads.applied(9 as Index);
    expect(answered).toBe(2_000);
  });
});
