import type { KvCommand } from '@smalti/keyspace';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { CallQueue } from '../../src/gateway/call-queue.ts';

const COMMAND: KvCommand = { op: 'incrby', key: 'n', delta: 1 };

/**
 * Sends a burst to a group that takes `commandMs` for each command, one after the other, and a round trip of
 * 50 ms.
 */
async function burst(commandMs: number, options = {}): Promise<{ maxLatencyMs: number; totalMs: number }> {
  const sim = new Simulation();
  const { clock } = sim.node('n1');
  let [busyUntil, maxLatencyMs] = [0, 0];
  const submit = (_: KvCommand, done: (error: null, executed: object) => void): void => {
    busyUntil = Math.max(busyUntil, sim.now) + commandMs;
    const latencyMs = busyUntil + 50 - sim.now;
    maxLatencyMs = Math.max(maxLatencyMs, latencyMs);
    clock.setTimer(latencyMs, () => done(null, {}));
  };
  const gateway = {
    rules: { commandBytes: () => 64, commandToKeep: (command: KvCommand) => command },
    adaptAndAdmit: (command: KvCommand) => ({ refused: null, command }),
    awaitsCheckpoint: () => false,
    release() {},
  };
  const queue = new CallQueue({
    gateway: gateway as never,
    handle: { submit } as never,
    clock,
    maxWaitingBytes: 1e9,
  });
  await sim.complete(
    Promise.all(Array.from({ length: 4_000 }, () => queue.execute(COMMAND, options, false))),
  );
  return { maxLatencyMs, totalMs: sim.now };
}

it('keeps the backlog that a lease renewal would wait behind short when the group is slow', async () => {
  expect((await burst(5)).maxLatencyMs).toBeLessThan(2_500);
});

it('examines each waiting call only a few times, however long the queue is', async () => {
  let reads = 0;
  await burst(0.001, {
    get timeoutMs() {
      reads++;
      return 60_000;
    },
  });
  expect(reads).toBeLessThan(20 * 4_000);
});

it('opens the window within a few round trips when the group is fast', async () => {
  expect((await burst(0.001)).totalMs).toBeLessThan(400);
});
