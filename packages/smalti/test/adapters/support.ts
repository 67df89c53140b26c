import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, type MockInstance, onTestFinished, vi } from 'vitest';
import { connectSmalti, openSmalti, type ReplicatedMap } from '../../src/index.ts';

const ignore = (): void => {};
export const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

type Write = (key: unknown, valueOrTtl: unknown, options?: { ttlMs?: number }) => unknown;

/** Opens an in-memory member and a client that is connected to it, for the tests of one file. */
export async function openMemberAndClient() {
  const member = await openSmalti({ inMemory: true, http: '127.0.0.1:0', logger });
  const client = await connectSmalti(member.servers.http as string, { logger });
  const maps: ReplicatedMap<unknown> = Object.getPrototypeOf(member.map('any'));
  const spies = (['set', 'update', 'expire'] as const).map(
    (method) => vi.spyOn(maps, method) as MockInstance<Write>,
  );
  afterAll(async () => {
    for (const spy of spies) spy.mockRestore();
    await client.close();
    await member.close();
  });
  return {
    /** Each row has the name of a side (member or client), that side's API, and the API of the other side. */
    sides: [
      ['member', member, client],
      ['client', client, member],
    ] as const,
    /**
     * Returns the TTL set by the latest write to a key, in whole minutes, or -1 for none. No read returns an
     * entry's TTL.
     */
    ttlMinutes(key: string): number {
      const writes = spies.flatMap(({ mock }) =>
        mock.calls
          .map((args, i) => ({ args, order: mock.invocationCallOrder[i] ?? 0 }))
          .filter((_, i) => mock.settledResults[i]?.type !== 'rejected'),
      );
      const latest = writes.sort((a, b) => a.order - b.order).findLast(({ args }) => args[0] === key);
      const [, second, options] = latest?.args ?? [];
      const ttlMs = typeof second === 'number' ? second : options?.ttlMs;
      return ttlMs === undefined ? -1 : Math.round(Number(ttlMs) / MINUTE);
    },
  };
}

/** Returns a member that has closed, on which every call fails. */
export async function closedSmalti() {
  const smalti = await openSmalti({ logger });
  await smalti.close();
  return smalti;
}

export const MINUTE = 60_000;

export async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Serves an application until the test ends, and returns its URL. */
export function serve(application: RequestListener): Promise<string> {
  const server = createServer(application);
  onTestFinished(() => server.close().closeAllConnections());
  return listen(server);
}

/** Lets a test stop a request handler at one point, and continue it later. */
export class Gate {
  #arrive = ignore;
  open = ignore;
  readonly reached = new Promise<void>((resolve) => {
    this.#arrive = resolve;
  });
  readonly #opened = new Promise<void>((resolve) => {
    this.open = resolve;
  });

  pass(): Promise<void> {
    this.#arrive();
    return this.#opened;
  }
}
