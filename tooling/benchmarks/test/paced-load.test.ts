import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Client } from '../src/load/client.ts';
import { PacedLoad } from '../src/load/paced-load.ts';
import { PreparedRequest } from '../src/load/prepared.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] }));
afterEach(() => void vi.useRealTimers());

/** A fake client that replies only when the test tells it to. */
class SlowClient implements Client {
  readonly prepared = new PreparedRequest(Buffer.from('########'), 1);
  readonly keys: number[] = [];
  answer: () => void = () => {};
  closed = false;

  send(answered: () => void): void {
    this.keys.push(Number(this.prepared.bytes.toString()));
    this.answer = answered;
  }

  close(): void {
    this.closed = true;
  }
}

test('a delayed write is timed from when it was due', () => {
  const client = new SlowClient();
  const load = new PacedLoad([client], { perSecond: 200, bytes: 24, keys: 10 });
  vi.advanceTimersByTime(20);
  expect(client.keys).toHaveLength(1);
  client.answer();
  const first = load.takeLatencies();
  expect(first.count).toBe(1);
  expect(first.p50).toBeCloseTo(20, 0);
  vi.advanceTimersByTime(5);
  client.answer();
  client.answer();
  // The other two writes were scheduled at 5 and 10 ms.
  const others = load.takeLatencies();
  expect(others.count).toBe(2);
  expect(others.p50).toBeCloseTo(20, 0);
  expect(others.p99).toBeCloseTo(20, 0);
  expect(new Set(client.keys).size).toBe(client.keys.length);
  load.stop();
  expect(client.closed).toBe(true);
});

test('the measurements of a load are invalid if one of its writes has failed', () => {
  const load = new PacedLoad([new SlowClient()], { perSecond: 200, bytes: 24, keys: 10 });
  load.fail(new Error('it was answered "-ERR"'));
  expect(() => load.takeLatencies()).toThrow('it was answered "-ERR"');
});
