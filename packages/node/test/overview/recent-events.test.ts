import { cursor, toIndex, toPeerId, toTerm } from '@smalti/core';
import type { GroupEvent, GroupEventBody } from '@smalti/raft';
import { beforeEach, describe, expect, it } from 'vitest';
import { RecentEvents } from '../../src/overview/recent-events.ts';
import { CommandTimes } from '../../src/service/command-times.ts';

const n2 = toPeerId('n2');
let now: number;
let sources: Record<string, number>;
let events: RecentEvents;

const emit = (news: GroupEventBody) => events.onGroupEvent({ ...news, time: now });

beforeEach(() => {
  now = 1_000;
  sources = {};
  events = new RecentEvents(
    'n1',
    () => sources,
    () => now,
  );
});

describe('recent events', () => {
  it('are described in words, omitting those meant for programs', () => {
    emit({ type: 'role', role: 'follower', term: 3 as never });
    emit({ type: 'leader', leader: n2, term: 3 as never });
    emit({ type: 'online', online: false });
    emit({ type: 'disk', full: true });
    emit({ type: 'checkpoint', stage: 'agreed', marker: cursor(3, 12_345), root: 'ab' as never });
    expect(events.reports.map(({ tone, text }) => `${tone}: ${text}`)).toEqual([
      'good: n2 became leader in term 3',
      'bad: n1 is offline',
      'bad: the disk of n1 is full',
      'plain: a checkpoint was taken at entry 12,345',
    ]);
  });

  it('give an election the key by which the dashboard recognizes it', () => {
    emit({ type: 'leader', leader: n2, term: toTerm(3) });
    expect(events.reports.map(({ key }) => key)).toEqual(['leader 3']);
  });

  it('keep only the newest, and are truncated', () => {
    for (let at = 0; at < 100; at++)
      emit({ type: 'note', level: 'warn', text: `${at} ${'long '.repeat(100)}` });
    expect(events.reports).toHaveLength(40);
    expect(events.reports.at(-1)?.text).toMatch(/^n1: 99 long/);
    expect(events.reports.at(-1)?.text).toHaveLength(301);
  });

  it('report that a node is back, but not its first connection', () => {
    const peer = { peer: n2, incarnation: 'ab' as never };
    emit({ type: 'bonded', ...peer, address: '' });
    emit({ type: 'unbonded', ...peer, code: 'LINK_LOST', reason: 'gone' });
    emit({ type: 'bonded', ...peer, address: '' });
    expect(events.reports.map(({ text }) => text)).toEqual(['n2 is unreachable', 'n2 is reachable']);
  });

  it('show how long the leader has led', () => {
    expect(events.ledMs(n2)).toBeNull();
    emit({ type: 'leader', leader: n2, term: 3 as never });
    now += 5_000;
    expect(events.ledMs(n2)).toBe(5_000);
    expect(events.ledMs('n3')).toBeNull();
  });
});

describe('a catch-up session', () => {
  const progress = {
    phase: 'fetching',
    bytesDone: 10,
    bytesTotal: 40,
    partsReused: 0,
    peers: [n2],
    sources: new Map([[n2, 3]]),
    remainingMs: 900,
  };

  it('is shown while it runs, and for a while afterwards with its outcome', () => {
    expect(events.catchUp(null)).toBeNull();
    sources = { n2: 100 };
    emit({
      type: 'catch-up',
      stage: 'opened',
      strategy: 'replay',
      position: cursor(1, 5),
      ceiling: toIndex(9),
    });
    emit({ type: 'catch-up', stage: 'progress', strategy: 'replay', progress });
    now += 500;
    expect(events.catchUp({ ...progress, bytesDone: 20 })).toMatchObject({
      bytesDone: 20,
      leftMs: 900,
      tookMs: 500,
      outcome: null,
    });
    sources = { n2: 107, n3: 4 };
    emit({ type: 'catch-up', stage: 'done', strategy: 'replay' });
    now += 10_000;
    const over = {
      bytesDone: 40,
      sources: { n2: 7, n3: 4 },
      peers: [],
      leftMs: null,
      tookMs: 500,
      outcome: 'done',
    };
    expect(events.catchUp(null)).toMatchObject(over);
    now += 10_000;
    expect(events.catchUp(null)).toBeNull();
  });

  it('stays visible until the node is online, and does not return in a later outage', () => {
    const strategy = 'replay';
    emit({ type: 'catch-up', stage: 'opened', strategy, position: cursor(1, 5), ceiling: toIndex(9) });
    emit({ type: 'catch-up', stage: 'done', strategy });
    now += 60_000;
    expect(events.catchUp(null, false)).toMatchObject({ outcome: 'done', tookMs: 0 });
    emit({ type: 'online', online: true });
    expect(events.catchUp(null, true)).toBeNull();
    emit({ type: 'online', online: false });
    expect(events.catchUp(null, false)).toBeNull();
  });

  it.each([
    ['as done if the leader has sent the rest', [], { outcome: 'done', bytesDone: 40 }],
    ['as ended if the disk is full', [true], { outcome: 'ended', bytesDone: 10 }],
    ['as done if the disk was full once', [true, false], { outcome: 'done', bytesDone: 40 }],
  ])('that is no longer needed is shown %s', (_, fills, shown) => {
    const strategy = 'replay';
    emit({ type: 'catch-up', stage: 'opened', strategy, position: cursor(1, 5), ceiling: toIndex(9) });
    emit({ type: 'catch-up', stage: 'progress', strategy, progress });
    for (const full of fills) emit({ type: 'disk', full });
    emit({ type: 'catch-up', stage: 'ended', strategy });
    expect(events.catchUp(null)).toMatchObject(shown);
  });
});

it('samples command latencies only while they are being read', () => {
  const times = new CommandTimes(() => now);
  times.took(5, 1);
  expect(times.report()).toBeNull();
  for (let ms = 1; ms <= 100; ms++) times.took(ms, ms === 64 ? 37 : 1);
  expect(times.report()).toEqual({ looked: 100, halfMs: 50, mostMs: 64 });
  now += 20_000;
  expect(times.report()).toBeNull();
});

it('shows a clean shutdown and a leadership transfer as plain events, and an outage as a bad one', () => {
  const events = new RecentEvents('n1', () => ({}));
  const stopped = { type: 'unbonded', peer: 'n2', code: 'DEPARTED', time: 0 };
  events.onGroupEvent(stopped as GroupEvent);
  for (const [at, time] of [0, 20, 10_000, 12_000].entries())
    events.onGroupEvent({ type: 'online', online: at % 2 === 1, time });
  expect(events.reports.map(({ tone }) => tone)).toEqual(['plain', 'plain', 'good', 'bad', 'good']);
});
