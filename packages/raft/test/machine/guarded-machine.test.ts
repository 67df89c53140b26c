import { textCodec } from '@smalti/core';
import { CheckedMachine } from '@smalti/core/internal';
import { expect, it } from 'vitest';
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
