import type { LookupAddress } from 'node:dns';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { HostResolver } from '../src/host-resolver.ts';

const TIMEOUT_MS = 4_000;

function setUp() {
  const sim = new Simulation({ seed: 1 });
  const { clock } = sim.node('n1').ports;
  const server = { delayMs: 1, answer: '10.0.0.1', lookups: 0 };
  const resolver = new HostResolver(clock, TIMEOUT_MS, async (): Promise<LookupAddress[]> => {
    server.lookups += 1;
    await new Promise<void>((resolve) => clock.setTimer(server.delayMs, resolve));
    if (server.answer.startsWith('E')) throw Object.assign(new Error('failed'), { code: server.answer });
    return [{ address: server.answer, family: 4 }];
  });
  /** Resolves to the address, or to the error's code. */
  const dial = (): Promise<unknown> =>
    sim.complete(
      new Promise((resolve) =>
        resolver.lookup('peer', {}, (error, address) => resolve(error?.code ?? address)),
      ),
    );
  return { sim, server, dial };
}

it('shares one slow lookup between dials, and keeps its answer for the next', async () => {
  const { sim, server, dial } = setUp();
  server.delayMs = 10_000;
  expect([await dial(), await dial(), server.lookups]).toEqual(['EAI_AGAIN', 'EAI_AGAIN', 1]);
  await sim.runFor(3_000);
  expect(await dial()).toBe('10.0.0.1');
});

it('follows a peer that moved: at once with a fast name server, and one lookup later with a slow one', async () => {
  const { sim, server, dial } = setUp();
  await dial();
  server.answer = '10.0.0.2';
  expect(await dial()).toBe('10.0.0.2');
  Object.assign(server, { answer: '10.0.0.3', delayMs: 5_000 });
  expect(await dial()).toBe('10.0.0.2');
  await sim.runFor(5_000);
  expect(await dial()).toBe('10.0.0.3');
});

it('keeps an address while the name server fails, but not after the name is removed', async () => {
  const { server, dial } = setUp();
  await dial();
  server.answer = 'EAI_AGAIN';
  expect(await dial()).toBe('10.0.0.1');
  server.answer = 'ENOTFOUND';
  expect(await dial()).toBe('ENOTFOUND');
});
