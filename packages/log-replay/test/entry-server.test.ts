import {
  type AnyStateMachine,
  cursor,
  type Entry,
  ORIGIN,
  type PeerId,
  type StoreCallback,
  type SyncProviderContext,
} from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { EntryMessage } from '../src/entry-messages.ts';
import { EntryServer } from '../src/entry-server.ts';
import { a, b, identity } from './identities.ts';
import { SETTINGS } from './settings.ts';

const ENTRY_BYTES = 600;

/** A server with capacity for one entry at a time, whose send buffer for peer `a` is full. */
class ServerHarness {
  bonds = [identity(a), identity(b)];
  /** The peers that were sent entries. */
  readonly served: PeerId[] = [];
  /** The peers whose requests were refused because the server has no entries for them. */
  readonly refused: PeerId[] = [];
  /** True if the log has been pruned since its range was checked. */
  isCut = false;
  /** True if the runtime refuses further log reads. */
  isRefused = false;
  /** The pending reads of a slow disk; null for a fast disk. */
  slow: (() => void)[] | null = null;
  /** The ids of the requests that were answered with entries. */
  readonly answered: number[] = [];
  now = 0;
  /** The pause that the pacer requires before each response. */
  pauseMs = 0;
  readonly #server: EntryServer;

  constructor(servedBytes = 1.5 * ENTRY_BYTES) {
    this.#server = new EntryServer({ ...SETTINGS, servedBytes });
  }

  /** Starts a sync session of `peer`. */
  startSession(peer: PeerId, nonce: number): void {
    this.#server.receive({ type: 'ask', nonce }, peer, this.#cx);
  }

  /** Starts a sync session of `peer`, and requests one entry. */
  ask(peer: PeerId): void {
    this.startSession(peer, 1);
    this.fetch(peer, 1);
  }

  fetch(peer: PeerId, id: number): void {
    const fetch = { type: 'fetch', nonce: 1, id, first: 1, last: 1, maxBytes: ENTRY_BYTES } as const;
    this.#server.receive(fetch, peer, this.#cx);
  }

  /** Reads as many entries as fit, and then sends them. */
  poll(): void {
    for (let i = 0; i < 2; i++) this.#server.poll(this.#cx);
  }

  get #cx(): SyncProviderContext<AnyStateMachine, EntryMessage> {
    const entry = { index: 1, term: 1, frame: new Uint8Array(ENTRY_BYTES) } as unknown as Entry;
    const log = {
      base: ORIGIN,
      available: { first: 1, last: 1 },
      termAt: () => 0,
      read: (...args: [number, number, number, StoreCallback<readonly Entry[]>]) => {
        if (this.isRefused) throw new Error('too many reads are under way');
        const end = (): void => args[3](null, this.isCut ? [] : [entry]);
        if (this.slow === null) end();
        else this.slow.push(end);
      },
    };
    const members = {
      log,
      committed: cursor(1, 1),
      bonds: this.bonds,
      clock: { now: () => this.now },
      pauseMs: () => this.pauseMs,
      timing: { heartbeatMs: 50, electionMs: 500 },
      maxMessageBytes: 10_000,
      wakeAfter: () => {},
      sendTo: (peer: PeerId, message: EntryMessage) => {
        const { type } = message;
        if (peer === a) return false;
        if (type === 'run') this.answered.push(message.id);
        if (type === 'run') this.served.push(peer);
        if (type === 'unavailable') this.refused.push(peer);
        return true;
      },
    };
    return members as unknown as SyncProviderContext<AnyStateMachine, EntryMessage>;
  }
}

it('keeps answering in time when it is slower than a peer that times out and asks again', () => {
  const { fetchTimeoutMs, requestsPerPeer } = SETTINGS;
  const serving = new ServerHarness();
  serving.pauseMs = 0.4 * fetchTimeoutMs;
  serving.startSession(b, 1);
  /** When each request that the peer still waits for was sent. */
  const sentAt = new Map<number, number>();
  let [lastId, lastAnsweredAt] = [0, 0];
  for (; serving.now < 50 * fetchTimeoutMs; serving.now += 500) {
    for (const [id, at] of sentAt) if (serving.now - at >= fetchTimeoutMs) sentAt.delete(id);
    while (sentAt.size < requestsPerPeer) {
      sentAt.set(++lastId, serving.now);
      serving.fetch(b, lastId);
    }
    serving.poll();
    for (const id of serving.answered.splice(0)) if (sentAt.delete(id)) lastAnsweredAt = serving.now;
  }
  expect(serving.now - lastAnsweredAt).toBeLessThan(2 * fetchTimeoutMs);
});

describe('entries that were read for a peer but cannot be sent', () => {
  it.each([
    ['is gone', (serving: ServerHarness) => void serving.bonds.shift()],
    ['begins anew', (serving: ServerHarness) => serving.startSession(a, 2)],
  ])('H20: free their memory for other peers once it %s', (_, end) => {
    const serving = new ServerHarness();
    serving.ask(a);
    serving.poll();
    serving.ask(b);
    serving.poll();
    expect(serving.served).toEqual([]);
    end(serving);
    serving.poll();
    expect(serving.served).toEqual([b]);
  });
});

it('a request is rejected if its entries are gone by the time they are read', () => {
  const serving = new ServerHarness();
  serving.isCut = true;
  serving.ask(b);
  serving.poll();
  expect([serving.served, serving.refused]).toEqual([[], [b]]);
});

it('a rejected read reserves no memory', () => {
  const serving = new ServerHarness();
  serving.isRefused = true;
  serving.ask(b);
  expect(() => serving.poll()).toThrow('too many reads');
  serving.isRefused = false;
  serving.ask(b);
  serving.poll();
  expect(serving.served).toEqual([b]);
});

it('concurrent reads stay bounded, however often a peer reconnects before its entries are read', () => {
  const serving = new ServerHarness(1_000 * ENTRY_BYTES);
  const slow: (() => void)[] = [];
  serving.slow = slow;
  for (let i = 0; i < 50; i++) {
    serving.bonds = [identity(b)];
    serving.ask(b);
    serving.poll();
    serving.bonds = [];
    serving.poll();
  }
  expect(slow.length).toBe(24);
  for (const end of slow.splice(0)) end();
  serving.bonds = [identity(b)];
  serving.ask(b);
  serving.poll();
  expect(slow.length).toBe(1);
});
