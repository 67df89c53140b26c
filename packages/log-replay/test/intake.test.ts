import { cursor } from '@smalti/core';
import { expect, it } from 'vitest';
import type { EntryRange, EntryRefusal, EntryRun } from '../src/entry-messages.ts';
import { newEpisode, type SessionContext } from '../src/episode.ts';
import { handleResponse } from '../src/intake.ts';
import { a, b, identity } from './identities.ts';
import { SETTINGS } from './settings.ts';

interface Deps {
  readonly warn: (text: string, fields: { readonly reason: string }) => void;
  readonly verify?: (frames: Uint8Array) => unknown;
}

/** Returns the context of a sync session that has 50 of 100 entries. */
function createContext({ warn, verify }: Deps): SessionContext {
  return {
    clock: { now: () => 0 },
    random: { next: () => 0.5 },
    timing: { heartbeatMs: 50, electionMs: 500 },
    logger: { warn },
    verify,
    verified: cursor(1, 50),
    ceiling: 100,
  } as unknown as SessionContext;
}

it('H17: responses to an older session are ignored without blame', () => {
  const warnings: string[] = [];
  const cx = createContext({ warn: (text) => void warnings.push(text) });
  const episode = newEpisode(SETTINGS, cx);
  const { peers, requests } = episode;
  peers.meet([identity(a), identity(b)]);
  for (const peer of [a, b]) peers.says(peer, { first: 1, last: 100 }, 0);
  const request = requests.add({ peer: a, span: { first: 51, last: 60 }, bytes: 1_000, sentAt: 0 });

  // Every session numbers its requests from 1, so the ids collide. The older session sent its first request
  // to the other peer.
  const older = { nonce: episode.nonce + 1, id: request.id };
  const late: (EntryRange | EntryRefusal | EntryRun)[] = [
    { type: 'available', nonce: older.nonce, first: 1, last: 40 },
    { type: 'run', ...older, first: 1, prevTerm: 0, frames: new Uint8Array(100) },
    { type: 'unavailable', ...older, first: 1, last: 40 },
  ];
  for (const message of late) handleResponse(episode, message, b, cx);
  expect(warnings).toEqual([]);
  expect(peers.available(b)).toEqual({ first: 1, last: 100 });
  expect(peers.servers(51, 0)).toEqual([a, b]);
  expect(requests.live).toEqual([request]);
});

it('entries that another peer has already sent are not verified again', () => {
  const warnings: string[] = [];
  const cx = createContext({
    warn: (text) => void warnings.push(text),
    verify: () => warnings.push('it was verified'),
  });
  const episode = newEpisode(SETTINGS, cx);
  episode.peers.meet([identity(a)]);
  const { id } = episode.requests.add({ peer: a, span: { first: 41, last: 50 }, bytes: 1_000, sentAt: 0 });
  const { nonce } = episode;
  handleResponse(
    episode,
    { type: 'run', nonce, id, first: 41, prevTerm: 0, frames: new Uint8Array(9) },
    a,
    cx,
  );
  expect(warnings).toEqual([]);
});

it('H13: an empty run is blamed on its sender, with that reason', () => {
  const reasons: string[] = [];
  const cx = createContext({ warn: (_, { reason }) => void reasons.push(reason), verify: () => [] });
  const episode = newEpisode(SETTINGS, cx);
  episode.peers.meet([identity(a)]);
  const { id } = episode.requests.add({ peer: a, span: { first: 51, last: 60 }, bytes: 1_000, sentAt: 0 });
  const { nonce } = episode;
  handleResponse(
    episode,
    { type: 'run', nonce, id, first: 51, prevTerm: 1, frames: new Uint8Array(0) },
    a,
    cx,
  );
  expect(reasons).toEqual(['an empty run of entries']);
});

it('H13: a run that is larger than requested is blamed on its sender, unless it is a single entry', () => {
  const reasons: string[] = [];
  const entry = (index: number) => ({ index, term: 1, frame: new Uint8Array(600) });
  const cx = createContext({
    warn: (_, { reason }) => void reasons.push(reason),
    verify: ({ length }: Uint8Array) => Array.from({ length: length / 600 }, (_, i) => entry(51 + i)),
  });
  const episode = newEpisode(SETTINGS, cx);
  episode.peers.meet([identity(a)]);
  const { nonce } = episode;
  for (const entries of [2, 1]) {
    const span = { first: 51, last: 60 };
    const { id } = episode.requests.add({ peer: a, span, bytes: 500, sentAt: 0 });
    const frames = new Uint8Array(600 * entries);
    handleResponse(episode, { type: 'run', nonce, id, first: 51, prevTerm: 1, frames }, a, cx);
  }
  expect(reasons).toEqual(['1200 bytes, more than requested']);
  expect(episode.runs.spans).toEqual([{ first: 51, last: 51 }]);
});
