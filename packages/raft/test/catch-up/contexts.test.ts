import {
  type AnyStateMachine,
  cursor,
  type Entry,
  type Index,
  noopMachine,
  type SyncCloseContext,
  textCodec,
} from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { createEntries } from './support/engine-session.ts';
import { type ProviderCx, ScriptedStrategy, type SessionCx } from './support/strategy.ts';
import { catchErrorCode, catchErrorMessage, peer, World } from './support/world.ts';

/** Each way to use the context of a sync provider or of a sync session. */
const SHARED_CONTEXT_USES: Record<string, (cx: ProviderCx | SessionCx) => unknown> = {
  machine: (cx) => cx.machine,
  log: (cx) => cx.log,
  committed: (cx) => cx.committed,
  localId: (cx) => cx.localId,
  groupId: (cx) => cx.groupId,
  networkId: (cx) => cx.networkId,
  bonds: (cx) => cx.bonds,
  clock: (cx) => cx.clock,
  random: (cx) => cx.random,
  hasher: (cx) => cx.hasher,
  logger: (cx) => cx.logger,
  timing: (cx) => cx.timing,
  maxMessageBytes: (cx) => cx.maxMessageBytes,
  snapshots: (cx) => cx.snapshots,
  leader: (cx) => cx.leader(),
  sendTo: (cx) => cx.sendTo(peer('n2'), 'hi'),
  broadcast: (cx) => cx.broadcast('hi'),
  start: (cx) => cx.start(async () => 1, 'tag'),
  wakeAfter: (cx) => cx.wakeAfter(1),
};
const SESSION_CONTEXT_USES: Record<string, (cx: SessionCx) => unknown> = {
  ...SHARED_CONTEXT_USES,
  arrivingAt: (cx) => cx.arrivingAt?.(peer('n2')),
  position: (cx) => cx.position,
  anchor: (cx) => cx.anchor,
  mustInstall: (cx) => cx.mustInstall,
  ceiling: (cx) => cx.ceiling,
  verified: (cx) => cx.verified,
  verify: (cx) => cx.verify(new Uint8Array(0)),
  append: (cx) => cx.append(createEntries(3, [1]), () => {}),
  install: (cx) => cx.install({ at: { term: 1, index: 1 }, root: 'root' } as never, () => {}),
  setCommitted: (cx) => cx.setCommitted({ term: 1, index: 2 } as never),
  report: (cx) =>
    cx.report({
      phase: 'asking',
      bytesDone: 0,
      bytesTotal: null,
      partsReused: 0,
      peers: [],
      sources: new Map(),
      remainingMs: null,
    }),
};
const PROVIDER_CONTEXT_USES: Record<string, (cx: ProviderCx) => unknown> = {
  ...SHARED_CONTEXT_USES,
  isLeader: (cx) => cx.isLeader(),
  feedCommand: (cx) => cx.feedCommand({ bytes: new Uint8Array(1) }),
};

async function setup(
  machine?: AnyStateMachine,
): Promise<{ world: World; sync: ScriptedStrategy; cx: ProviderCx }> {
  const sync = new ScriptedStrategy('replay');
  const world = new World([sync], machine === undefined ? {} : { machine });
  world.open();
  await world.run();
  if (sync.providerCx === null) throw new Error('no provider');
  return { world, sync, cx: sync.providerCx };
}

describe('a context', () => {
  it('exposes the group’s current state', async () => {
    const { world, cx } = await setup();
    world.bond('n3');
    world.bond('n2');
    expect(cx.bonds.map(({ id }) => id)).toEqual(['n2', 'n3']);
    expect([cx.localId, cx.groupId, cx.networkId]).toEqual(['n1', 'd'.repeat(64), 'net']);
    expect(cx.committed).toEqual({ term: 1, index: 2 });
    expect([cx.leader(), cx.isLeader()]).toEqual(['n2', false]);
    expect(cx.timing).toEqual({ heartbeatMs: 20, electionMs: 100 });
    expect(cx.maxMessageBytes).toBe(1_000);
    expect(cx.clock.now()).toBe(world.sim.now);
    expect(cx.random.next()).toBeLessThan(1);
    cx.logger.info('hello');
    expect(world.logLines.at(-1)).toEqual({ level: 'info', text: 'hello', fields: { strategy: 'replay' } });
  });

  it('logs a repeated warning once', async () => {
    const { world, cx } = await setup();
    const before = world.logLines.length;
    for (const first of [1, 2, 3]) cx.logger.warn('could not read', { first });
    cx.logger.warn('another problem');
    expect(world.logLines.slice(before)).toEqual([
      { level: 'warn', text: 'could not read', fields: { strategy: 'replay', first: 1 } },
      { level: 'warn', text: 'another problem', fields: { strategy: 'replay' } },
    ]);
  });

  it.each(Object.keys(SESSION_CONTEXT_USES))(
    'of a session refuses %s after its end, by name',
    async (name) => {
      const { world, sync } = await setup();
      const { cx } = sync;
      const use = (): unknown => SESSION_CONTEXT_USES[name]?.(cx);
      expect(catchErrorCode(use)).toBe('nothing');
      world.host.sessionOver(1, 'elected');
      expect(catchErrorCode(use)).toBe('CONTEXT_REVOKED');
      expect(catchErrorMessage(use)).toMatch(new RegExp(`^replay: the session has ended, .*${name}`));
      expect(world.host.status().totals.failed).toBe(0);
      await world.run();
    },
  );

  it.each(Object.keys(PROVIDER_CONTEXT_USES))(
    'of a provider refuses %s after its end, by name',
    async (name) => {
      const { world, cx } = await setup();
      const use = (): unknown => PROVIDER_CONTEXT_USES[name]?.(cx);
      expect(catchErrorCode(use)).toBe('nothing');
      world.host.close();
      expect(catchErrorCode(use)).toBe('CONTEXT_REVOKED');
      expect(catchErrorMessage(use)).toMatch(new RegExp(`^replay: the provider has ended, .*${name}`));
    },
  );

  it('is revoked during the call that ends the session, and close is called afterwards', async () => {
    let code = '';
    const sync: ScriptedStrategy = new ScriptedStrategy('replay', {
      session: {
        poll: (cx) => {
          world.host.sessionOver(1, 'disk-full');
          code = catchErrorCode(() => cx.verified);
          return 'again';
        },
      },
    });
    const world = new World([sync]);
    world.open();
    await world.run();
    expect(code).toBe('CONTEXT_REVOKED');
    expect(sync.calls.slice(-2)).toEqual(['session 1 poll', 'session 1 close']);
    expect(sync.overlaps).toEqual([]);
  });

  it.each(['poll', 'engine', 'group'] as const)(
    'H27: can send a final message to peers: ended by %s',
    async (by) => {
      const last: SyncCloseContext<string>[] = [];
      const sync = new ScriptedStrategy('replay', {
        session: {
          ...(by === 'poll' && { poll: () => ({ done: cursor(1, 1) }) }),
          close: (closeContext) => {
            last.push(closeContext);
            closeContext.sendTo(peer('n2'), 'thanks');
          },
        },
      });
      const world = new World([sync]);
      world.bond('n2', [{ strategy: 'replay', min: 1, max: 1, signature: 'test/replay/1' }]);
      world.open();
      await world.run();
      if (by === 'engine') world.host.sessionOver(1, 'replication');
      if (by === 'group') world.host.close();
      expect(world.sent.map(({ to, envelope }) => [to, textCodec.decode(envelope.bytes)])).toEqual([
        ['n2', expect.stringContaining('thanks')],
      ]);
      expect(catchErrorCode(() => last[0]?.sendTo(peer('n2'), 'more'))).toBe('CONTEXT_REVOKED');
      expect(world.sent).toHaveLength(1);
      expect(sync.overlaps).toEqual([]);
    },
  );

  it('is revoked if its session ended during creation, and the session is closed', async () => {
    const sync = new ScriptedStrategy('replay', {
      createSession: () => world.host.sessionOver(1, 'elected'),
    });
    const world: World = new World([sync]);
    world.open();
    await world.run();
    expect(sync.calls.slice(-2)).toEqual(['createSession 1', 'session 1 close']);
    expect(catchErrorCode(() => sync.cx.verified)).toBe('CONTEXT_REVOKED');
    expect(sync.overlaps).toEqual([]);
  });
});

describe('the log of a context', () => {
  it('can be inspected and read, and calls back during a turn', async () => {
    const { world, sync, cx } = await setup();
    expect(cx.log.base).toEqual({ term: 0, index: 0 });
    expect(cx.log.available).toEqual({ first: 1, last: 2 });
    expect(cx.log.termAt(2 as Index)).toBe(1);
    const got: (readonly Entry[])[] = [];
    cx.log.read(1 as Index, 2 as Index, 1_000, (_, entries) => got.push(entries));
    world.log.reads[0]?.();
    expect(got).toEqual([]);
    await world.run();
    expect(got.map((entries) => entries.length)).toEqual([2]);
    expect(sync.overlaps).toEqual([]);
  });

  it('is revoked at the end, and drops pending callbacks', async () => {
    const { world, sync } = await setup();
    const { log } = sync.cx;
    let answers = 0;
    log.read(1 as Index, 2 as Index, 1_000, () => answers++);
    log.read(1 as Index, 2 as Index, 1_000, () => answers++);
    world.log.reads[0]?.();
    world.host.sessionOver(1, 'elected');
    world.log.reads[1]?.();
    await world.run();
    expect(answers).toBe(0);
    for (const use of [
      () => log.base,
      () => log.last,
      () => log.available,
      () => log.termAt(1 as Index),
      () => log.read(1 as Index, 2 as Index, 1_000, () => {}),
    ]) {
      expect(catchErrorCode(use)).toBe('CONTEXT_REVOKED');
    }
  });

  it('limits pending reads, and rejects invalid ranges', async () => {
    const { world, cx } = await setup();
    const read = (first: number, last: number, bytes = 100, done: unknown = () => {}): string =>
      catchErrorCode(() => cx.log.read(first as Index, last as Index, bytes, done as never));
    expect(read(2, 1)).toBe('RangeError');
    expect(read(Number.NaN, 1)).toBe('RangeError');
    expect(read(1, 2, Number.NaN)).toBe('RangeError');
    expect(read(1, 2, 100, null)).toBe('RangeError');
    for (let i = 0; i < 64; i++) expect(read(1, 2)).toBe('nothing');
    expect(read(1, 2)).toBe('SYNC_REFUSED');
    expect(world.log.lastReadLimit).toBe(100);
    for (const answer of world.log.reads) answer();
    await world.run();
    for (let i = 0; i < 64; i++) expect(read(1, 2)).toBe('nothing');
    expect(read(1, 2)).toBe('SYNC_REFUSED');
  });
});

describe('the machine of a context', () => {
  it('is the group’s own object, and is unreachable after the end', async () => {
    const machine = { ...noopMachine(), label: 'counter' };
    const { world, sync, cx } = await setup(machine);
    expect([cx.machine, sync.cx.machine]).toEqual([machine, machine]);
    world.host.sessionOver(1, 'elected');
    expect(catchErrorCode(() => sync.cx.machine)).toBe('CONTEXT_REVOKED');
  });
});
