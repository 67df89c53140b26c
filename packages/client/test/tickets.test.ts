import { silentLogger } from '@smalti/core';
import { expect, it, vi } from 'vitest';
import type { ClientPlatform } from '../src/platform.ts';
import { type TicketSource, Tickets } from '../src/tickets.ts';

/** Returns a client's tickets, with timers that the test fires. */
function ticketsFrom(source: TicketSource) {
  const timers: { delayMs: number; fire: () => void }[] = [];
  const setTimer = (delayMs: number, fire: () => void) => {
    timers.push({ delayMs, fire });
    return { cancel() {} };
  };
  const logger = { ...silentLogger, warn: vi.fn() };
  const tickets = new Tickets({ clock: { setTimer }, logger } as unknown as ClientPlatform, source);
  return {
    tickets,
    timers,
    logger,
    next: () => new Promise((resolve, reject) => tickets.get(resolve, reject)),
  };
}

it('reuses an accepted ticket until a node denies it, and takes the denial of a new one as final', async () => {
  let count = 0;
  const { tickets, next } = ticketsFrom(() => `ticket ${++count}`);
  tickets.accepted((await next()) as string);
  expect(await next()).toBe('ticket 1');
  expect(tickets.discard()).toBe(true);
  expect(await next()).toBe('ticket 2');
  expect(tickets.discard()).toBe(false);
});

it('neither renews nor discards a ticket that was given as a string', () => {
  const { tickets, timers } = ticketsFrom('fixed');
  tickets.planRenewal(900, async () => {});
  expect([timers, tickets.discard()]).toEqual([[], false]);
});

it('renews after two thirds of the remaining life, also after a failed attempt', async () => {
  const source = vi.fn<() => Promise<string>>().mockResolvedValueOnce('').mockResolvedValue('new');
  const { tickets, timers, logger } = ticketsFrom(source);
  const renew = vi.fn(async () => {});
  tickets.planRenewal(900, renew);
  timers[0]?.fire();
  expect(timers.map(({ delayMs }) => delayMs)).toEqual([600, 200]);
  await vi.waitFor(() =>
    expect(logger.warn).toHaveBeenCalledWith(expect.stringMatching(/returned an empty string/), {}),
  );
  timers[1]?.fire();
  await vi.waitFor(() => expect(renew).toHaveBeenCalledExactlyOnceWith('new'));
});

it('calls a ticket function again if it hangs, and warns', async () => {
  const source = vi.fn<() => Promise<string>>().mockReturnValueOnce(new Promise(() => {}));
  const { tickets, timers, logger } = ticketsFrom(source.mockResolvedValue('new'));
  const renew = vi.fn(async () => {});
  tickets.planRenewal(900, renew);
  timers[0]?.fire();
  expect(tickets.isFetching).toBe(true);
  timers[1]?.fire();
  await vi.waitFor(() => expect(renew).toHaveBeenCalledExactlyOnceWith('new'));
  expect(logger.warn).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(/has not returned/), {});
  expect(tickets.isFetching).toBe(false);
});

it.each(['abc\r\n', () => 'abc\n'])('ignores the newline after a ticket', async (source) => {
  expect(await ticketsFrom(source).next()).toBe('abc');
});
