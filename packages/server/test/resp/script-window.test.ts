import { silentLogger } from '@smalti/core';
import { expect, it, vi } from 'vitest';
import { ScriptWindow } from '../../src/resp/context/script-window.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';
import { readReplies } from '../support/replies.ts';

/**
 * Keeps the window full for a leader that takes `costMs` for each script, and returns the longest wait and
 * the final window size.
 */
function saturate(costMs: number): { maxWaitMs: number; inFlight: number } {
  let [now, maxWaitMs] = [0, 0];
  const window = new ScriptWindow(() => now);
  const queue: { start: number; leave: () => void }[] = [];
  for (let answered = 0; answered < 5_000; answered++) {
    do queue.push({ start: now, leave: window.enter() });
    while (!window.isFull);
    do {
      now += costMs;
      maxWaitMs = Math.max(maxWaitMs, now - (queue[0]?.start ?? now));
      queue.shift()?.leave();
    } while (window.isFull);
  }
  return { maxWaitMs, inFlight: queue.length };
}

it.each([1, 10, 100])('scripts of %i ms do not wait until they time out', (costMs) => {
  expect(saturate(costMs).maxWaitMs).toBeLessThan(10_000);
});

it('cheap scripts fill a whole round of the leader', () => {
  expect(saturate(0.05).inFlight).toBeGreaterThan(1_000);
});

it('pipelines of scripts wait for the window, while other clients are served', async ({ onTestFinished }) => {
  const group = new FakeGroup();
  group.held = true;
  const server = new RespServer(fakeService(group), silentLogger);
  const port = await server.listen('127.0.0.1:0');
  onTestFinished(() => server.close(10));
  const [alone, queued, other] = [new RawClient(port), new RawClient(port), new RawClient(port)];
  alone.send(`${'EVAL x 0\r\n'.repeat(500)}QUIT\r\n`);
  await vi.waitFor(() => expect(server.totalCommands).toBe(64));
  queued.send(`${'MULTI\r\nEVAL x 0\r\nEXEC\r\n'.repeat(100)}QUIT\r\n`);
  await vi.waitFor(() => expect(server.totalCommands).toBe(67));
  expect(await other.ask('PING\r\n', '+PONG\r\n')).toBe('+PONG\r\n');
  group.release();
  expect(readReplies(await alone.rest())).toHaveLength(501);
  expect(readReplies(await queued.rest())).toHaveLength(301);
});
