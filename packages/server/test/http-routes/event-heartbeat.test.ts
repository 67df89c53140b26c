import { expect, it, vi } from 'vitest';
import { monitoringRoutes } from '../../src/http-routes/monitoring-routes.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

it.each([
  ['text/event-stream', ': heartbeat\n\n'],
  ['*/*', '\n'],
])('an idle stream of events for %s has a heartbeat until its client leaves', async (accept, heartbeat) => {
  const timers = new Map<() => void, number>();
  const setTimer = (delayMs: number, fire: () => void) => {
    timers.set(fire, delayMs);
    return { cancel: () => void timers.delete(fire) };
  };
  const app = monitoringRoutes(fakeService(new FakeGroup()), null, { setTimer });
  const incoming = { url: '/events', method: 'GET' };
  const { body } = await app.request('/events', { headers: { accept } }, { incoming });
  const reader = (body as ReadableStream<Uint8Array>).getReader();
  await reader.read();
  const expectTimers = (delaysMs: number[]) =>
    vi.waitFor(() => expect([...timers.values()]).toEqual(delaysMs), { interval: 1 });

  for (let beat = 0; beat < 2; beat++) {
    await expectTimers([15_000]);
    const [fire] = timers.keys();
    timers.clear();
    fire?.();
    expect(new TextDecoder().decode((await reader.read()).value)).toBe(heartbeat);
  }
  await expectTimers([15_000]);
  await reader.cancel();
  await expectTimers([]);
});
