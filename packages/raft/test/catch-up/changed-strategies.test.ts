import { type Index, SmaltiError, textCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { createEntries } from './support/engine-session.ts';
import { report } from './support/report.ts';
import { ScriptedStrategy } from './support/strategy.ts';
import { peer, World } from './support/world.ts';

const offer = (strategy: string, signature = `test/${strategy}/1`) => ({
  strategy,
  min: 1,
  max: 1,
  signature,
});

/** A node that prefers the sync strategy `added` to the strategy `base`. */
function setup() {
  const [added, base] = [new ScriptedStrategy('added'), new ScriptedStrategy('base')];
  return { added, base, world: new World([added, base]) };
}

describe('a strategy that not every node has', () => {
  it('is tried first if a peer serves it, and its session sees only such peers', async () => {
    const { world, added, base } = setup();
    world.bond('n2', [offer('base')]);
    world.bond('n3', [offer('added'), offer('base')]);
    world.open();
    await world.run();
    expect(added.cx.bonds.map(({ id }) => id)).toEqual(['n3']);
    expect(base.contexts).toEqual([]);
  });

  it.each([
    ['no peer has it', [offer('base')]],
    ["the peer's has another signature", [offer('added', 'test/added/2'), offer('base')]],
  ])('does not delay catching up if %s', async (_, offers) => {
    const { world, added, base } = setup();
    world.bond('n2', offers);
    world.open();
    await world.run();
    expect([added.contexts.length, base.contexts.length]).toEqual([0, 1]);
    expect(added.providerCx?.sendTo(peer('n2'), 'hello')).toBe(false);
    expect(world.logTexts('warn')).toEqual([]);
  });

  it('is not tried before the offers have arrived', async () => {
    const { world, added, base } = setup();
    world.bond('n2');
    world.open();
    await world.run(30);
    expect(world.offers.at(-1)).toMatchObject({ to: 'n2', ask: true });
    world.host.offered(peer('n2'), [offer('base')], false);
    await world.run(20);
    expect([added.contexts.length, base.contexts.length]).toEqual([0, 1]);
  });

  it('is tried after an election timeout if the offers never arrive', async () => {
    const { world, added } = setup();
    world.bond('n2');
    world.open();
    await world.run(101);
    expect(added.contexts).toHaveLength(1);
  });

  it('receives no message from a strategy with the same name and another signature', async () => {
    const { world, added } = setup();
    world.bond('n2', [offer('added', 'test/added/2')]);
    world.bond('n3', [offer('added')]);
    for (const sender of ['n2', 'n3'])
      world.host.received(peer(sender), { strategy: 'added', version: 1, bytes: textCodec.encode('1:hi') });
    await world.run();
    expect(added.count('provider receive')).toBe(1);
    expect(world.logTexts('warn')).toEqual([expect.stringMatching(/from n2: .*signature differs/)]);
  });
});

describe('a session of a strategy that the leader does not serve', () => {
  /** Opens a session of `added`, which only the follower n3 serves. The election timeout is 100 ms. */
  async function opened(base = new ScriptedStrategy('base')) {
    const added = new ScriptedStrategy('added');
    const world = new World([added, base]);
    world.bond('n2', [offer('base')]);
    world.bond('n3', [offer('added'), offer('base')]);
    world.open();
    await world.run();
    /** Returns the strategy of the session after `ms`. */
    const strategyAfter = async (ms: number) => {
      await world.run(ms);
      return world.host.status().session?.strategy;
    };
    return { world, added, strategyAfter };
  }

  it('falls back to a strategy of the leader after two election timeouts without progress', async () => {
    const { world, strategyAfter } = await opened();
    expect([await strategyAfter(199), await strategyAfter(1)]).toEqual(['added', 'base']);
    expect(world.logTexts('warn')).toEqual([
      'added: no progress for 200 ms, and the leader does not serve this strategy: trying the next strategy',
    ]);
  });

  it('continues while it receives bytes or appends entries', async () => {
    const { added, strategyAfter } = await opened();
    await strategyAfter(150);
    added.cx.report(report(10));
    await strategyAfter(150);
    added.cx.append(createEntries(3, [1]), () => {});
    expect([await strategyAfter(199), await strategyAfter(1)]).toEqual(['added', 'base']);
  });

  it('falls back if the leader restarts without the strategy during the session', async () => {
    const { world, strategyAfter } = await opened();
    world.bond('n2', [offer('added'), offer('base')]);
    expect(await strategyAfter(5_000)).toBe('added');
    world.bond('n2', [offer('base')]);
    expect(await strategyAfter(200)).toBe('base');
  });

  it('returns to a strategy of the leader that failed before it', async () => {
    const poll = () => ({ failed: new SmaltiError('CANNOT_SYNC', 'a passing fault') });
    const base = new ScriptedStrategy('base', { session: { poll } });
    const world = new World([new ScriptedStrategy('added'), base]);
    world.bond('n2', [offer('base')]);
    world.open();
    await world.run(199);
    expect([world.host.status().session?.strategy, base.contexts.length]).toEqual(['added', 1]);
    await world.run(101);
    expect(base.contexts).toHaveLength(2);
  });

  it('continues if the leader serves no other strategy either', async () => {
    const { world, strategyAfter } = await opened();
    world.unbond('n2');
    expect(await strategyAfter(5_000)).toBe('added');
  });

  it('gets twice the time after every strategy has failed', async () => {
    const poll = () => ({ failed: new SmaltiError('CANNOT_SYNC', 'no peer has it') });
    const { strategyAfter } = await opened(new ScriptedStrategy('base', { session: { poll } }));
    expect(await strategyAfter(299)).toBeUndefined();
    expect([await strategyAfter(400), await strategyAfter(1)]).toEqual(['added', undefined]);
  });

  it('gets twice the time although it made progress', async () => {
    const poll = () => ({ failed: new SmaltiError('CANNOT_SYNC', 'no peer has it') });
    const { added, strategyAfter } = await opened(new ScriptedStrategy('base', { session: { poll } }));
    await strategyAfter(300);
    added.cx.append(createEntries(3, [1]), () => {});
    expect(await strategyAfter(499)).toBeUndefined();
    expect([await strategyAfter(800), await strategyAfter(1)]).toEqual(['added', undefined]);
  });
});

describe('log compaction', () => {
  const allowing = (name: string, installs: boolean) =>
    Object.assign(new ScriptedStrategy(name, { provider: { safeToPrunePrefix: () => 2 as Index } }), {
      installs,
    });

  it('waits for a member that cannot install a checkpoint, also while it is disconnected', () => {
    const world = new World([allowing('snapshot', true), allowing('replay', false)]);
    world.bond('n2', [offer('replay')]);
    expect(world.host.safeToPrune()).toBe(0);
    world.unbond('n2');
    expect(world.host.safeToPrune()).toBe(0);
    expect(world.logTexts('warn')[0]).toContain('not compacted, because n2 has no sync strategy');
    world.bond('n2', [offer('snapshot')]);
    expect(world.host.safeToPrune()).toBe(2);
  });

  it('waits neither for a node that is not a member nor for one that sent no offers', () => {
    const world = new World([allowing('snapshot', true)]);
    world.bond('stranger', [offer('replay')]);
    world.bond('n2');
    expect(world.host.safeToPrune()).toBe(2);
  });

  it('never happens if every strategy needs the entries', () => {
    expect(new World([allowing('replay', false)]).host.safeToPrune()).toBeNull();
  });
});
