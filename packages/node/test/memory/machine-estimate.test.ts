import { silentLogger } from '@smalti/core';
import { expect, it } from 'vitest';
import { MachineEstimate } from '../../src/memory/machine-estimate.ts';

/** Returns the readings of a machine whose getter returns 7, then `read()`, and then 9. */
function readings(read: () => unknown) {
  const errors: string[] = [];
  let current = read;
  const machine = {
    signature: 'test/sized/1',
    get memory() {
      return current();
    },
  };
  const estimate = new MachineEstimate(machine, { ...silentLogger, error: (text) => void errors.push(text) });
  const values = [() => 7, read, () => 9].map((next) => {
    current = next;
    return [estimate.memory, estimate.hasEstimate];
  });
  return { values, errors };
}

const WITH_GAP = [
  [7, true],
  [0, false],
  [9, true],
];

it.each<[string, () => unknown]>([
  ['is NaN', () => Number.NaN],
  ['is Infinity', () => Number.POSITIVE_INFINITY],
  ['is -1', () => -1],
  ['is 9007199254740991', () => Number.MAX_SAFE_INTEGER],
  ['is a bigint', () => 5n],
  ['is a string', () => '5'],
  ['threw an exception', () => JSON.parse('')],
])('has no estimate while memory %s, and logs that once', (problem, read) => {
  expect(readings(read)).toEqual({
    values: WITH_GAP,
    errors: [expect.stringContaining(`memory of the state machine test/sized/1 ${problem}: return a number`)],
  });
});

it.each([undefined, null, new Map()])('ignores a memory of %o without a message', (value) => {
  expect(readings(() => value)).toEqual({ values: WITH_GAP, errors: [] });
});
