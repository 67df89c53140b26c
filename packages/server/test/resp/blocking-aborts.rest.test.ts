/*
 * Ends each blocking command at each of its steps, by a disconnect and by its timeout, alone and beside other
 * clients.
 */
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import {
  abortAtEachStep,
  type Limits,
  LOCAL_WAITER_POSITIONS,
  type Neighbour,
  type Trial,
} from '@smalti/config/aborts';
import { Leaks } from '@smalti/config/leaks';
import { onAbort, silentLogger } from '@smalti/core';
import { replaceTimers } from '@smalti/platform-node/internal';
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { request } from '../support/raw-client.ts';

beforeAll(() => replaceTimers(globalThis));

const VICTIM_AT_MS = 9;
const PUSHED_AT_MS = 17;
const SERVED_BY_MS = 60;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

interface Blocking {
  /** The command, with `SECONDS` or `MS` for its timeout. */
  readonly pop: string;
  /** The command that adds an item, with `ITEM` for its name and `NUMBER` for its number. */
  readonly push: string;
  /** The command that lists the items that no client has received. */
  readonly rest: string;
  readonly setup?: string;
  /** True if an item stays listed after a client has received it. */
  readonly keepsItems?: boolean;
}

const LIST = { push: 'RPUSH k ITEM', rest: 'LRANGE k 0 -1' };
const SORTED_SET = { push: 'ZADD k NUMBER ITEM', rest: 'ZRANGE k 0 -1' };
const STREAM = { push: 'XADD k NUMBER f ITEM', rest: 'XRANGE k - +', keepsItems: true };

const COMMANDS: readonly Blocking[] = [
  { pop: 'BLPOP other k SECONDS', ...LIST },
  { pop: 'BLMPOP SECONDS 1 k RIGHT', ...LIST },
  { pop: 'BLMOVE k k LEFT RIGHT SECONDS', ...LIST, keepsItems: true },
  { pop: 'BZPOPMIN k SECONDS', ...SORTED_SET },
  { pop: 'BZMPOP SECONDS 1 k MAX', ...SORTED_SET },
  { pop: 'XREAD COUNT 1 BLOCK MS STREAMS k 0', ...STREAM },
  {
    pop: 'XREADGROUP GROUP g c COUNT 1 BLOCK MS STREAMS k >',
    ...STREAM,
    setup: 'XGROUP CREATE k g 0 MKSTREAM',
  },
];

/**
 * Sends one command on a connection of its own. Resolves with the reply, or with nothing if the signal has
 * closed the connection first.
 */
function ask(server: RespServer, line: string, { signal, timeoutMs }: Partial<Limits> = {}): Promise<string> {
  const ms = timeoutMs === undefined ? 0 : Math.max(1, Math.ceil(timeoutMs));
  const words = line
    .replace('SECONDS', String(ms / 1_000))
    .replace(' MS ', ` ${ms} `)
    .split(' ');
  return new Promise((resolve) => {
    const close = (reply: string): void => {
      if (socket.destroyed) return;
      socket.destroyed = true;
      unsubscribe();
      socket.emit('close');
      resolve(reply);
    };
    const socket = Object.assign(new EventEmitter(), {
      destroyed: false,
      writableLength: 0,
      setNoDelay() {},
      setKeepAlive() {},
      isPaused: () => false,
      pause() {},
      resume() {},
      end() {},
      destroy() {},
      write(reply: Buffer | string) {
        queueMicrotask(() => close(String(reply)));
        return true;
      },
    });
    server.serve(socket as unknown as Socket);
    socket.emit('data', Buffer.from(request(...words)));
    // A reply that is being written when its connection closes is lost, as in Redis. So the close follows
    // this turn's writes.
    const unsubscribe = onAbort([signal], () => void turn().then(() => close('')));
  });
}

async function run(command: Blocking, neighbours: readonly Neighbour[], trial: Trial): Promise<void> {
  const group = new FakeGroup();
  const leaks = new Leaks();
  leaks.countFollowers(group.machine);
  const [local, remote] = [0, 1].map(() => new RespServer(fakeService(group), silentLogger)) as [
    RespServer,
    RespServer,
  ];
  for (const { gateway } of [local, remote]) leaks.countReservations(gateway);
  // The group answers once per millisecond.
  const time = {
    now: 0,
    step() {
      time.now++;
      vi.advanceTimersByTime(1);
      group.release();
      group.held = true;
      return true;
    },
  };
  const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
  const pushed: string[] = [];
  const received: string[] = [];
  const itemsIn = (reply: string): string[] => reply.match(/item\d/g) ?? [];
  const push = () => {
    const number = pushed.push(`item${pushed.length}`);
    return ask(remote, command.push.replace('NUMBER', String(number)).replace('ITEM', `item${number - 1}`));
  };
  // There is one item for each neighbour, so the victim replaces an item that it gets. A stream keeps what
  // the victim was sent.
  const provide = async (): Promise<void> => {
    if (command.setup !== undefined) await ask(remote, command.setup);
    await sleep(PUSHED_AT_MS);
    await Promise.all(Array.from({ length: neighbours.length + (command.keepsItems ? 1 : 0) }, push));
    await sleep(8);
    if (received.length === pushed.length) await push();
  };
  const victim = async (): Promise<void> => {
    await sleep(VICTIM_AT_MS);
    const end = await trial.victim(time, (limits) => ask(local, command.pop, limits));
    const items = itemsIn('value' in end ? end.value : '');
    received.push(...items);
    if (items.length > 0) await push();
  };
  const neighbour = async ({ isLocal, afterMs }: Neighbour): Promise<void> => {
    await sleep(VICTIM_AT_MS + afterMs);
    const items = itemsIn(await ask(isLocal ? local : remote, command.pop));
    expect(items).toHaveLength(1);
    received.push(...items);
  };
  let isOver = false;
  const rest = Promise.all([provide(), victim(), ...neighbours.map(neighbour)])
    .then(() => sleep(2))
    .then(() => ask(remote, command.rest))
    .finally(() => {
      isOver = true;
    });
  rest.catch(() => {});
  while (!isOver) {
    expect(time.now, 'every client is served').toBeLessThan(SERVED_BY_MS);
    time.step();
    await turn();
    await turn();
  }
  const items = [...itemsIn(await rest), ...(command.keepsItems ? [] : received)];
  expect(items.toSorted(), 'each item is received once, or is still there').toEqual(pushed);
  await Promise.all([local, remote].map((server) => server.close(0)));
  const waiting = [local, remote].filter(({ waitQueues }) => waitQueues.mayHaveWaiters).length;
  expect({ leaks: leaks.remaining, waiting, timers: vi.getTimerCount() }).toEqual({
    leaks: [],
    waiting: 0,
    timers: 0,
  });
}

describe.each(COMMANDS)('$pop that ends at any step', (command) => {
  it.each(LOCAL_WAITER_POSITIONS)('%s loses no item, and delays no other client', (_, neighbours) =>
    // The client gets the result of the pop in flight.
    abortAtEachStep({ graceMs: 3 }, (trial) => run(command, neighbours, trial)),
  );
});
