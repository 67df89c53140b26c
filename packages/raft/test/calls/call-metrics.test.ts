import { type Meter, SmaltiError } from '@smalti/core';
import { beforeEach, describe, expect, it } from 'vitest';
import { CallMetrics } from '../../src/calls/call-metrics.ts';
import type { GroupContext } from '../../src/context/context.ts';

let now: number;
let reported: unknown[];
let woken: number;
let ended: CallMetrics;

beforeEach(() => {
  now = 100;
  reported = [];
  woken = 0;
  const meter: Meter = {
    count: (name, by, labels) => reported.push([name, by, labels]),
    gauge: () => {},
    observe: () => {},
    observeMany: (name, value, times) => reported.push([name, value, times]),
  };
  const platform = { clock: { now: () => now }, meter } as GroupContext['platform'];
  ended = new CallMetrics({ platform, wake: () => woken++ });
});

describe('call metrics', () => {
  it('are reported once per turn, however many calls there are', () => {
    const first = ended.now;
    now = 101;
    expect(ended.now).toBe(first);
    ended.endTurn();
    const second = ended.now;
    expect(woken).toBe(2);
    now = 110;
    for (let i = 0; i < 1_000; i++) ended.commands.recordCall(first, null);
    for (let i = 0; i < 10; i++) ended.commands.recordCall(second, null);
    ended.reads.recordCall(second, null);
    expect(reported).toEqual([['group.command_ms', 10, 1_000]]);
    ended.report();
    expect(reported.slice(1)).toEqual([
      ['group.command_ms', 9, 10],
      ['group.commands', 1_010, { outcome: 'applied' }],
      ['group.read_ms', 9, 1],
      ['group.reads', 1, { outcome: 'answered' }],
    ]);
    ended.report();
    expect(reported).toHaveLength(5);
  });

  it('label failures with the outcome and the error code', () => {
    const failures = [
      new SmaltiError('OVERLOADED', 'full', { outcome: 'not-applied' }),
      new SmaltiError('UNKNOWN_OUTCOME', 'late', { outcome: 'unknown' }),
      new SmaltiError('REJECTED', 'no', { outcome: 'not-applied' }),
    ];
    for (const error of failures) ended.commands.recordCall(ended.now, error);
    ended.reads.recordCall(ended.now, new Error('a machine throws what it likes') as SmaltiError);
    expect(reported).toEqual([
      ['group.commands', 1, { outcome: 'not-applied' }],
      ['group.errors', 1, { code: 'OVERLOADED' }],
      ['group.commands', 1, { outcome: 'unknown' }],
      ['group.errors', 1, { code: 'UNKNOWN_OUTCOME' }],
      ['group.commands', 1, { outcome: 'rejected' }],
      ['group.errors', 1, { code: 'REJECTED' }],
      ['group.reads', 1, { outcome: 'failed' }],
      ['group.errors', 1, { code: 'MACHINE_FAILED' }],
    ]);
  });
});
