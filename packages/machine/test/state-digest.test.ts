import { RejectCommand } from '@smalti/core';
import { diagnosticsOf } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { defineMachine, defineService, type MachineMap, mapOf } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

type Script = (rows: MachineMap<number>) => unknown;

/** Runs each script as a command of `defineMachine`, on the rows a and b. Returns the change of the sum. */
function digestOf(isPaged: boolean, ...scripts: Script[]): bigint {
  const fill: Script = (rows) => ['a', 'b'].map((key) => rows.set(key, 1));
  const declaration = {
    name: 'test/digest',
    state: { rows: mapOf<number>() },
    commands: {
      run: ({ rows }: { rows: MachineMap<number> }, at: number) => void [fill, ...scripts][at]?.(rows),
    },
  };
  const replica = new ServiceReplica(defineService({ ...declaration, version: 2, logWritesSince: 2 }));
  const { command, codecs } = defineMachine(declaration);
  const run = (at: number) => replica.apply([codecs.commands.encode(command('run', at))]);
  const sum = () => diagnosticsOf(replica.machine)?.digest.sum as bigint;
  run(0);
  if (isPaged) replica.page();
  const before = sum();
  for (const at of scripts.keys()) run(at + 1);
  return BigInt.asUintN(64, sum() - before);
}

describe.each([false, true])('the digest of a state with paging %s', (isPaged) => {
  it('keeps its stored value', () =>
    expect(digestOf(isPaged, (rows) => rows.set('a', 2))).toBe(13263079808622488131n));

  it('does not depend on the writes that lead to a state', () => {
    const detour: Script = (rows) => [rows.set('c', 5), rows.delete('a'), rows.set('b', 1)];
    expect(digestOf(isPaged, detour, (rows) => [rows.set('a', 2), rows.delete('c')])).toBe(
      digestOf(isPaged, (rows) => rows.set('a', 2)),
    );
  });

  it('does not change in a rejected command', () => {
    const rejected: Script = (rows) => {
      rows.set('c', 1);
      rows.clear();
      throw new RejectCommand('NO');
    };
    expect(digestOf(isPaged, rejected)).toBe(0n);
  });

  it('tells states apart', () => {
    const scripts: Script[] = [
      () => {},
      (rows) => rows.set('a', 2),
      (rows) => rows.set('b', 2),
      (rows) => [rows.set('a', 0), rows.set('b', 2)],
      (rows) => rows.delete('a'),
      (rows) => rows.clear(),
    ];
    expect(new Set(scripts.map((script) => digestOf(isPaged, script))).size).toBe(scripts.length);
  });
});

it('clearing a map in memory equals deleting its rows', () =>
  expect(digestOf(false, (rows) => rows.clear())).toBe(
    digestOf(false, (rows) => [rows.delete('a'), rows.delete('b')]),
  ));
