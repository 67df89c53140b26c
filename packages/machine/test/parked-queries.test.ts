import { anyInput } from '@smalti/config/any-input';
import type { SmaltiError } from '@smalti/core';
import type { Asker } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { defineService, mapOf } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

const service = defineService({
  name: 'example.com/sizes',
  state: { sizes: mapOf<number>() },
  commands: { set: ({ sizes }, size: number) => sizes.set('size', size) },
  queries: { read: { schema: anyInput<unknown>(), run: ({ sizes }) => 'x'.repeat(sizes.get('size') ?? 0) } },
});

function setUp(size: number) {
  const replica = new ServiceReplica(service);
  const set = (to: number) => replica.round(service.command('set', to));
  set(size);
  /** The lengths of the results, and the codes of the errors. */
  const outcomes: unknown[] = [];
  const resumes: (() => void)[] = [];
  const room = { forResults: 0 };
  const hasRoom = (resume: () => void): boolean => {
    if (outcomes.length >= room.forResults) resumes.push(resume);
    return outcomes.length < room.forResults;
  };
  function ask(asker: Partial<Asker> = {}, isLive = false): void {
    const call = service.query('read', undefined);
    replica.hooks.ask(
      isLive ? replica.hooks.track(call, () => {}).query : call,
      (outcome) =>
        outcomes.push(
          'error' in outcome ? (outcome.error as SmaltiError).code : (outcome.decode() as string).length,
        ),
      { source: room, hasRoom, ...asker },
    );
  }
  function makeRoom(): void {
    room.forResults = Number.POSITIVE_INFINITY;
    for (const resume of resumes.splice(0)) resume();
    replica.settle();
  }
  return { replica, set, ask, outcomes, room, makeRoom };
}

describe('a query whose asker has no room', () => {
  it('waits, holds up no other, and then reads the state at which it was asked', () => {
    const { replica, set, ask, outcomes, makeRoom } = setUp(1);
    ask();
    replica.settle();
    set(2);
    ask({ hasRoom: undefined });
    replica.settle();
    expect(outcomes).toEqual([2]);
    makeRoom();
    expect(outcomes).toEqual([2, 1]);
  });

  it('gets no shared result', () => {
    const { replica, ask, outcomes, makeRoom } = setUp(1);
    ask({ hasRoom: undefined }, true);
    ask({}, true);
    replica.settle();
    expect(outcomes).toEqual([1]);
    makeRoom();
    expect(outcomes).toEqual([1, 1]);
  });

  it('can be withdrawn, and then never runs', () => {
    const { replica, ask, outcomes, makeRoom } = setUp(1);
    const leaving = new AbortController();
    ask({ signal: leaving.signal });
    replica.settle();
    leaving.abort();
    replica.settle();
    makeRoom();
    expect(outcomes).toEqual(['ABORTED']);
  });
});

it('askers are asked for room again after 4 MiB of results', () => {
  const { replica, ask, outcomes, room } = setUp(2 ** 21);
  room.forResults = 1;
  for (let i = 0; i < 10; i++) ask();
  replica.settle();
  expect(outcomes).toHaveLength(2);
});
