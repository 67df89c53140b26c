import type { Contender, Measured, Row } from '../src/rows/row.ts';

export function measured(value: number, more: Partial<Measured> = {}): Measured {
  return { value, latency: null, cpuUs: 1, loadUs: null, ...more };
}

/**
 * Returns a fake benchmarked system that reports these values in order. A value that is an Error is thrown.
 */
export function contender(name: string, ...values: readonly (number | Error)[]): Contender {
  const left = [...values];
  return {
    name,
    about: `about ${name}`,
    needs: [],
    measure: async () => {
      const value = left.shift() ?? 0;
      if (typeof value !== 'number') throw value;
      return new Map([['line', measured(value)]]);
    },
  };
}

export function row(unit: Row['unit'], ...contenders: readonly Contender[]): Row {
  return { name: 'row', title: 'A row', unit, each: 'key', lines: ['line'], contenders };
}
