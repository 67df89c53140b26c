import { EventEmitter } from 'node:events';
import { replaceTimers } from '@smalti/platform-node/internal';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { keepAlive } from '../../src/client/client-endpoint.ts';

beforeAll(() => replaceTimers(globalThis));

function keptAlive() {
  const socket = Object.assign(new EventEmitter(), { ping: vi.fn(), terminate: vi.fn() });
  const raw = Object.assign(new EventEmitter(), { setTimeout: vi.fn().mockReturnThis() });
  const progressed = vi.fn();
  keepAlive(socket as never, raw as never, progressed);
  return { socket, raw, progressed };
}

it('pings an idle socket, and destroys it when nine pings in a row have had no answer', () => {
  const { socket, raw } = keptAlive();
  for (let i = 0; i < 9; i++) raw.emit('timeout');
  raw.emit('data');
  for (let i = 0; i < 9; i++) raw.emit('timeout');
  expect([socket.ping.mock.calls.length, socket.terminate.mock.calls.length]).toEqual([18, 0]);
  raw.emit('timeout');
  expect(socket.terminate).toHaveBeenCalledOnce();
});

it('reports progress while one frame arrives slowly, but not for whole frames', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { socket, raw, progressed } = keptAlive();
  for (const event of ['message', 'pong', 'ping', 'message']) {
    raw.emit('data');
    socket.emit(event);
    vi.advanceTimersByTime(1_000);
  }
  expect(progressed).not.toHaveBeenCalled();
  for (let i = 0; i < 10; i++) {
    raw.emit('data');
    vi.advanceTimersByTime(100);
  }
  expect(progressed).toHaveBeenCalledTimes(3);
});
