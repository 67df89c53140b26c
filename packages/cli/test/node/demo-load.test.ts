import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { Gateway } from '@smalti/node/internal';
import { expect, it, vi } from 'vitest';
import { DemoLoad } from '../../src/node/demo-load.ts';

it('the demo load writes only expiring keys, under a prefix of its own', () => {
  vi.useFakeTimers();
  const machine = new KvMachine();
  const group = {
    status: () => ({ machineVersion: { inForce: 7 } }),
    submit(command: KvCommand, done: () => void) {
      machine.apply(command, { time: 0 });
      done();
    },
  };
  const gateway = new Gateway({ group, machine, memory: null } as never);
  const load = new DemoLoad({ group, gateway } as never);
  load.write(true);
  vi.advanceTimersByTime(100);
  load.write(false);
  vi.useRealTimers();
  const page = machine.query({ op: 'scan', after: null, count: 1_000 });
  const keys = page.kind === 'page' ? page.keys : [];
  expect(keys.length).toBeGreaterThan(40);
  for (const key of keys) {
    expect(key).toMatch(/^smalti-demo:[0-9a-f]{12}:/);
    expect(machine.query({ op: 'expiry', key })).toMatchObject({ at: 600_000 });
  }
});
