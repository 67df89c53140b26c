import { textCodec } from '@smalti/core';
import { expect, it } from 'vitest';
import { CheckedMachine } from '../../src/checked/checked-machine.ts';
import { guardedMachine } from '../../src/machine/guarded-machine.ts';

class Capture {
  readonly #text = 'the state';

  static textOf(capture: Capture): string {
    return capture.#text;
  }
}

function guardedWith<Members extends object>(members: Members): Members {
  const codecs = { commands: textCodec, queries: textCodec, results: textCodec };
  const machine = CheckedMachine.of({ ...codecs, ...members } as never);
  machine.views = { damage: null } as never;
  return guardedMachine(machine) as Members;
}

it('passes the original snapshot to a method of the state machine', () => {
  const machine = guardedWith({ createSnapshot: () => new Capture(), export: Capture.textOf });
  expect(machine.export(machine.createSnapshot())).toBe('the state');
});

it('shows the constants of a state machine before its first install, but not its state', () => {
  const machine = guardedWith({ needsPaging: true, freshResults: true, rows: 3 });
  expect([machine.needsPaging, machine.freshResults]).toEqual([true, true]);
  expect(() => machine.rows).toThrow(expect.objectContaining({ code: 'OFFLINE' }));
});

class Counter {
  readonly commands = textCodec;
  readonly queries = textCodec;
  readonly results = textCodec;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  apply(): void {
    this.#count += 1;
  }

  checked(): this {
    return this.#count < 0 ? expect.unreachable() : this;
  }
}

const unpaged = <T>(machine: T) => guardedMachine(CheckedMachine.of(machine as never)) as T;
const refusal = expect.objectContaining({ code: 'SYNC_REFUSED' });

it.each([
  'apply',
  'applyBatch',
  'beginBatch',
  'endBatch',
  'tick',
  'timeJumped',
  'setCalendarLead',
  'installSnapshot',
  'openSnapshot',
  'close',
])('refuses %s, with and without paging, and in a copy', (method) => {
  const members = { [method]: () => expect.unreachable() };
  const machine = unpaged(Object.freeze(Object.assign(new Counter(), members)));
  for (const each of [machine, { ...machine }, guardedWith(members)])
    expect(() => Reflect.get(each, method)()).toThrow(refusal);
});

it('keeps the class and the own members of a state machine', () => {
  const counter = new Counter();
  const machine = unpaged(counter);
  counter.apply();
  expect(() => machine.checked().apply()).toThrow(refusal);
  expect(machine.count).toBe(1);
  expect(machine).toBeInstanceOf(Counter);
  expect(machine.constructor).toBe(Counter);
  expect(Object.keys(machine)).toEqual(Object.keys(counter));
  expect(['apply' in machine, 'tick' in machine]).toEqual([true, false]);
});
