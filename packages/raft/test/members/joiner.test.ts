import { type Index, type MemberKey, SmaltiError, type Transport } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import type { EngineView } from '../../src/engine/view.ts';
import { Joiner } from '../../src/members/joiner.ts';
import type { MemberRequest } from '../../src/members/member-requests.ts';
import { configuration, key, member } from '../engine/support/members.ts';

const EVERY_MS = 100;

interface Refusal {
  readonly reason: string;
  readonly asOf?: number;
}

/**
 * Node d, whose own log does not list it as a member. With `known`, the log lists another incarnation of d.
 */
class World {
  readonly sim = new Simulation();
  /** The configuration index that d sent with each request. */
  readonly requestedAsOf: (number | undefined)[] = [];
  /** The addresses that d asked to be listed with. */
  readonly requestedAddresses: string[] = [];
  readonly removed: number[] = [];
  readonly notes: string[] = [];
  unknown = 0;
  readonly #answers: (number | Refusal)[];
  readonly #joiner: Joiner;
  readonly #view: EngineView;

  /** @param answers the leaders' replies in order: the entry that adds d, or a refusal. */
  constructor(
    answers: readonly (number | Refusal)[],
    { mayJoin = true, known = false, removed = false, address = 'd:1', removalNoticeIndex = 0 } = {},
  ) {
    this.#answers = [...answers];
    const learners = known ? [member('d', 7)] : [];
    const view = {
      configuration: { ...configuration(['a', 'b']), learners },
      configurationIndex: 1 as Index,
      leader: key('a'),
      removed,
      removalNoticeIndex: removalNoticeIndex as Index,
      wasEverMember: (_: MemberKey) => false,
    } as Partial<EngineView> as EngineView;
    this.#view = view;
    const hasMovedFrom = (listed: string): boolean => listed !== address;
    const options = {
      transport: { address, hasMovedFrom } as Transport,
      preference: 'normal',
      mayJoin,
    } as const;
    const context = {
      self: key('d'),
      platform: this.sim.node('d').ports as never,
      consensus: { ...UNINITIALIZED_CONSENSUS, view },
      note: (_: string, text: string) => this.notes.push(text),
    };
    const requests = { ask: (request: MemberRequest) => this.#answer(request) };
    this.#joiner = new Joiner(options, context, requests, EVERY_MS, {
      unknown: () => {
        this.unknown += 1;
      },
      removed: (at) => {
        this.removed.push(at);
        this.#joiner.close();
      },
    });
    this.#joiner.changed();
  }

  #answer(request: MemberRequest): Promise<Index> {
    this.requestedAsOf.push(request.type === 'change' ? request.asOf : undefined);
    const [change] = request.type === 'change' ? request.changes : [];
    if (change?.type === 'add') this.requestedAddresses.push(change.member.address);
    const answer = this.#answers.shift();
    // There are no more replies.
    if (answer === undefined) return new Promise(() => {});
    if (typeof answer === 'number') return Promise.resolve(answer as Index);
    return Promise.reject(new SmaltiError('MEMBERSHIP_REFUSED', answer.reason, { details: { ...answer } }));
  }

  get refusal(): string | null {
    return this.#joiner.refusal;
  }

  /** Advances d's log to the entry at `index`, which lists d at `address`. */
  lists(address: string, index: number): void {
    const learners = [{ ...member('d'), address }];
    const configured = { ...configuration(['a', 'b']), learners };
    Object.assign(this.#view, {
      configuration: configured,
      configurationIndex: index,
      wasEverMember: (_: MemberKey, lastIndex = 1) => index <= lastIndex,
    });
    this.#joiner.changed();
  }

  /** Advances d's log to the entry at `index`, which has removed d after it was a member. */
  showsRemoval(index: number, changing = false): this {
    Object.assign(this.#view, { configurationIndex: index, changing, wasEverMember: () => true });
    return this;
  }

  async run(ms: number): Promise<this> {
    await this.sim.runFor(ms);
    return this;
  }
}

describe('a node that wants to be added', () => {
  it('asks again immediately with the configuration index from a refusal', async () => {
    const world = await new World([{ reason: 'not-a-member', asOf: 40 }]).run(1.5 * EVERY_MS);
    expect(world.requestedAsOf).toEqual([0, 40]);
    expect(world.notes).toEqual([]);
  });

  it('ends if it was removed, even though its log never included it', async () => {
    const world = await new World([{ reason: 'removed', asOf: 40 }]).run(10 * EVERY_MS);
    expect(world).toMatchObject({ requestedAsOf: [0], removed: [40] });
  });

  it('ends if a leader with a longer log knows that it was added and removed', async () => {
    const answers = [
      { reason: 'not-a-member', asOf: 40 },
      { reason: 'removed', asOf: 40 },
    ];
    const world = await new World(answers).run(10 * EVERY_MS);
    expect(world).toMatchObject({ requestedAsOf: [0, 40], removed: [40], notes: [] });
  });

  it('H53: ends if it was added and a later configuration lacks it, even if the leader knows nothing else', async () => {
    const world = await new World([30, { reason: 'not-a-member', asOf: 40 }]).run(10 * EVERY_MS);
    expect(world).toMatchObject({ requestedAsOf: [0, 0], removed: [40] });
  });

  it('does not end on a refusal from a leader that does not yet know of its addition', async () => {
    const world = await new World([30, { reason: 'not-a-member', asOf: 20 }]).run(10 * EVERY_MS);
    expect(world).toMatchObject({ requestedAsOf: [0, 0, 0], removed: [] });
  });

  it('H53: ends if its log has an addition that a later configuration may have undone, as after a restart', async () => {
    const world = new World([{ reason: 'not-a-member', asOf: 40 }]);
    world.lists('d:1', 30);
    expect(await world.run(10 * EVERY_MS)).toMatchObject({ requestedAsOf: [0], removed: [40] });
  });

  it('asks again if its log has an addition that was lost, and the members have not changed since', async () => {
    const world = new World([{ reason: 'not-a-member', asOf: 20 }]);
    world.lists('d:1', 30);
    expect(await world.run(10 * EVERY_MS)).toMatchObject({ requestedAsOf: [0, 20], removed: [] });
  });

  it.each([
    [40, [40]],
    [20, []],
  ])(
    'ends after a refused ticket only if a removal notice (of entry %i) follows its addition',
    async (removalNoticeIndex, removed) => {
      const world = new World([{ reason: 'ticket' }], { removalNoticeIndex });
      world.lists('d:1', 30);
      expect(await world.run(10 * EVERY_MS)).toMatchObject({ removed });
    },
  );

  it('replaces its lost incarnation, unless the group has removed that', async () => {
    const old = { mayJoin: false, known: true };
    const named = await new World([{ reason: 'outdated', asOf: 40 }], old).run(1.5 * EVERY_MS);
    expect(named).toMatchObject({ requestedAsOf: [0, 40], unknown: 0 });
    const removed = await new World([{ reason: 'not-a-member', asOf: 40 }], old).run(1.5 * EVERY_MS);
    expect(removed).toMatchObject({ requestedAsOf: [0], unknown: 1, removed: [] });
  });

  it('waits for the removal notice if its id is gone', async () => {
    expect(await new World([]).showsRemoval(30).run(10 * EVERY_MS)).toMatchObject({ requestedAsOf: [] });
  });

  it.each([{ reason: 'removed', asOf: 30 }, { reason: 'outdated', asOf: 30 }, { reason: 'ticket' }])(
    'ends if another incarnation has replaced it, and the leader answers $reason',
    async (refusal) => {
      const world = new World([refusal], { mayJoin: false, known: true }).showsRemoval(30);
      expect(await world.run(10 * EVERY_MS)).toMatchObject({ requestedAsOf: [0], removed: [30] });
    },
  );

  it('waits until its log shows the removal, if it has asked only because its address has changed', async () => {
    const refusals = Array<Refusal>(20).fill({ reason: 'removed', asOf: 30 });
    const world = new World(refusals, { address: 'd:2' });
    world.lists('d:1', 1);
    await world.run(5 * EVERY_MS);
    expect(world.requestedAddresses).toContain('d:2');
    expect(world.removed).toEqual([]);
  });

  it('does not end on a refused ticket if it never was a member, or its replacement is uncommitted', async () => {
    const create = () => new World([{ reason: 'ticket' }], { known: true });
    for (const world of [create(), create().showsRemoval(30, true)])
      expect(await world.run(10 * EVERY_MS)).toMatchObject({ refusal: 'ticket', removed: [] });
  });

  it('asks for nothing once its log says that it was removed', async () => {
    expect(await new World([], { removed: true }).run(10 * EVERY_MS)).toMatchObject({ requestedAsOf: [] });
  });

  it('keeps the address from before it lost its disk, unless it knows its own', async () => {
    const requestAddress = async (options: { readonly known?: boolean; readonly address?: string }) =>
      (await new World([], options).run(1.5 * EVERY_MS)).requestedAddresses;
    expect(await requestAddress({ known: true, address: 'd:2' })).toEqual(['d:2']);
    expect(await requestAddress({ known: true, address: '' })).toEqual([member('d').address]);
    expect(await requestAddress({ address: '' })).toEqual(['']);
  });

  it('keeps the address that the group lists, even if its lagging log has an older one', async () => {
    const world = await new World([30, 30], { address: 'd:2' }).run(1.5 * EVERY_MS);
    world.lists('d:1', 10);
    await world.run(3 * EVERY_MS);
    expect(new Set(world.requestedAddresses)).toEqual(new Set(['d:2']));
    expect(world.requestedAddresses.length).toBeGreaterThan(1);
  });

  it('retries after any other refusal, and logs the reason once', async () => {
    const refusal = { reason: 'too-many' };
    const world = await new World([refusal, refusal, refusal, 7]).run(3.5 * EVERY_MS);
    expect(world.requestedAsOf).toEqual([0, 0, 0]);
    expect(world.notes).toEqual([expect.stringMatching(/too-many$/)]);
    expect(world.refusal).toBe('too-many');
    await world.run(EVERY_MS);
    expect(world.refusal).toBeNull();
  });
});
