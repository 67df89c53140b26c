import {
  type Codec,
  cursor,
  type Index,
  type PeerId,
  type SessionPoll,
  SmaltiError,
  type StoreCallback,
  type SyncCloseContext,
  type SyncCost,
  type SyncProviderContext,
  type SyncSession,
  type SyncSessionContext,
  textCodec,
  toPeerId,
} from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type AnyStrategy, type AutoSyncOptions, autoSync, type ChildMessage } from '../src/index.ts';

type Cx = SyncSessionContext<never, string>;

/** A strategy that the test controls. */
class ScriptedStrategy {
  readonly descriptor = { name: 'test', version: '1.0.0', contract: 'state-sync', contractVersion: 1 };
  readonly name: string;
  readonly signature: string;
  readonly wireVersions: { readonly min: number; readonly max: number };
  cost: SyncCost | null = null;
  answer: SessionPoll = 'pending';
  word: Index | null = null;
  polls = 0;
  opened = 0;
  closed = 0;
  cx: Cx | null = null;
  readonly got: string[] = [];
  /** The last message that this strategy's sessions send. */
  last: string | null = null;
  throws = false;
  cannotBegin = false;
  closeContext: SyncCloseContext<string> | null = null;

  constructor(name: string, wireVersions = { min: 1, max: 1 }) {
    this.name = name;
    this.signature = `test/${name}`;
    this.wireVersions = wireVersions;
  }

  messages(version: number): Codec<string> {
    return {
      encode: (text) => textCodec.encode(`${version}${text}`),
      decode: (bytes) => textCodec.decode(bytes).slice(1),
    };
  }

  createProvider() {
    return {
      receive: (message: string) => {
        this.got.push(`provider ${message}`);
        return message === 'for the provider';
      },
      safeToPrunePrefix: () => this.word,
      poll: () => {
        this.polls += 1;
        if (this.throws) throw new Error(`planted in ${this.name}`);
        return 'pending' as const;
      },
      marker: (bytes: Uint8Array) => void this.got.push(`marker ${bytes.join()}`),
      completed: (tag: string) => void this.got.push(`completed ${tag}`),
      close: () => {
        this.closed += 1;
      },
    };
  }

  createSession(cx: Cx): SyncSession<never, string> {
    this.cx = cx;
    this.opened += 1;
    if (this.cannotBegin) throw new Error('no room');
    return {
      estimate: () => this.cost,
      poll: () => {
        this.polls += 1;
        if (this.throws) throw new Error(`planted in ${this.name}`);
        return this.answer;
      },
      receive: (message) => void this.got.push(message),
      completed: (tag) => void this.got.push(`completed ${tag}`),
      close: (closeContext) => {
        this.closed += 1;
        this.closeContext = closeContext;
        if (this.last !== null) closeContext.sendTo(toPeerId('n2'), this.last);
      },
    };
  }
}

function setUp(strategies: readonly ScriptedStrategy[], options: AutoSyncOptions = {}) {
  const sent: ChildMessage[] = [];
  const lines: string[] = [];
  const started: string[] = [];
  const fed: Uint8Array[] = [];
  const pending: StoreCallback[] = [];
  const clock = { at: 0, now: () => clock.at };
  const cx = {
    clock,
    timing: { heartbeatMs: 50, electionMs: 500 },
    logger: { info: (text: string) => lines.push(text) },
    position: cursor(1, 10),
    ceiling: 10,
    maxMessageBytes: 1_000,
    log: { read: (_: number, __: number, ___: number, done: StoreCallback) => pending.push(done) },
    snapshots: null,
    sendTo: (_: PeerId, message: ChildMessage) => sent.push(message) > 0,
    broadcast: () => [],
    start: (_: unknown, tag: string) => started.push(tag),
    wakeAfter: () => {},
    feedCommand: ({ bytes }: { bytes: Uint8Array }) => fed.push(bytes) > 0,
    append: (_: unknown, done: StoreCallback) => pending.push(done),
    install: (_: unknown, done: StoreCallback) => pending.push(done),
  } as unknown as SyncSessionContext<never, ChildMessage> & SyncProviderContext<never, ChildMessage>;
  const sync = autoSync(strategies as unknown as AnyStrategy[], options);
  return { sync, cx, clock, sent, lines, started, fed, pending };
}

function session(...strategies: readonly ScriptedStrategy[]) {
  return startSession(strategies);
}

function startSession(strategies: readonly ScriptedStrategy[], options: AutoSyncOptions = {}) {
  const all = setUp(strategies, options);
  const made = all.sync.createSession(all.cx as never, cursor(1, 10), 10 as Index, []);
  return { ...all, poll: () => made.poll(all.cx as never), made };
}

const costs = (bytes: number): SyncCost => ({ bytes, impossible: null });
const cannot = (why: string): SyncCost => ({ bytes: 0, impossible: why });
const failed = (why: string): SessionPoll => ({ failed: new SmaltiError('CANNOT_SYNC', why) });

describe('a session', () => {
  it('chooses the cheapest strategy once all have estimated their cost, and logs why', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    const { poll, lines } = session(log, snapshot);
    log.cost = costs(900);
    expect(poll()).toBe('pending');
    expect([log.polls, snapshot.polls]).toEqual([0, 0]);
    snapshot.cost = costs(300);
    poll();
    expect([log.polls, snapshot.polls, log.closed]).toEqual([0, 1, 1]);
    expect(lines).toEqual(['catching up with snapshot (snapshot: about 300 bytes; log: about 900 bytes)']);
  });

  it('chooses the first possible strategy, whatever its cost, with choose: first', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    log.cost = costs(900);
    snapshot.cost = costs(300);
    startSession([log, snapshot], { choose: 'first' }).poll();
    expect([log.polls, snapshot.polls]).toEqual([1, 0]);
    log.cost = cannot('it was pruned');
    startSession([log, snapshot], { choose: 'first' }).poll();
    expect([log.polls, snapshot.polls]).toEqual([1, 1]);
    expect(() => autoSync([log as never], { choose: 'last' as never })).toThrow(/must be cheapest or first/);
  });

  it('breaks ties by order, and prefers possible strategies to impossible ones', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    log.cost = costs(300);
    snapshot.cost = costs(300);
    session(snapshot, log).poll();
    expect([log.polls, snapshot.polls]).toEqual([0, 1]);
    snapshot.cost = cannot('it was pruned');
    const { poll, lines } = session(snapshot, log);
    poll();
    expect(log.polls).toBe(1);
    expect(lines[0]).toContain('snapshot: it was pruned');
  });

  it('waits an election timeout for missing estimates', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    const { poll, clock } = session(log, snapshot);
    snapshot.cost = costs(1e9);
    clock.at = 499;
    poll();
    expect(snapshot.polls).toBe(0);
    clock.at = 500;
    poll();
    expect([log.polls, snapshot.polls]).toEqual([0, 1]);
  });

  it('falls back when a strategy fails before its install, and finally fails with all reasons', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    log.cost = costs(1);
    snapshot.cost = costs(2);
    const { poll } = session(log, snapshot);
    log.answer = failed('pruned everywhere');
    expect(poll()).toBe('again');
    expect([log.closed, snapshot.opened]).toEqual([1, 2]);
    poll();
    expect(snapshot.polls).toBe(1);
    snapshot.answer = failed('nobody has it');
    const end = poll() as { failed: SmaltiError };
    expect(end.failed.code).toBe('CANNOT_SYNC');
    expect(end.failed.message).toBe('log: pruned everywhere; snapshot: nobody has it');
  });

  it('falls back when a strategy throws, but not after it has requested an install', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    log.cost = costs(1);
    snapshot.cost = costs(2);
    log.throws = true;
    const first = session(log, snapshot);
    expect(first.poll()).toBe('again');
    log.throws = false;
    snapshot.cost = costs(0);
    const second = session(log, snapshot);
    second.poll();
    snapshot.cx?.install({ at: cursor(1, 5), root: 'x' as never }, () => {});
    snapshot.answer = failed('damaged');
    expect(second.poll()).toMatchObject({ failed: { message: 'snapshot: damaged' } });
  });

  it('falls back when a strategy returns an invalid poll result', () => {
    // A rejected promise must not end the process either.
    for (const nonsense of ['maybe', undefined, {}, Promise.reject(new Error('late'))]) {
      const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
      [log.cost, snapshot.cost] = [costs(1), costs(2)];
      const { poll } = session(log, snapshot);
      log.answer = nonsense as never;
      expect(poll()).toBe('again');
      expect([poll(), snapshot.polls]).toEqual(['pending', 1]);
    }
  });

  it('falls back when a strategy cannot start, and fails if none can', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    [log.cost, snapshot.cost] = [costs(1), costs(2)];
    log.cannotBegin = true;
    const { poll } = session(log, snapshot);
    expect([poll(), snapshot.polls]).toEqual(['pending', 1]);
    snapshot.cannotBegin = true;
    const message = 'log cannot start: no room; snapshot cannot start: no room';
    expect(session(log, snapshot).poll()).toMatchObject({ failed: { code: 'CANNOT_SYNC', message } });

    [log.cannotBegin, snapshot.cannotBegin] = [false, false];
    const later = session(log, snapshot);
    later.poll();
    log.answer = failed('pruned');
    snapshot.cannotBegin = true;
    expect(later.poll()).toMatchObject({
      failed: { message: 'log: pruned; snapshot cannot start: no room' },
    });
  });

  it('stops calling an abandoned strategy, and revokes its context', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    const { poll, pending } = session(log, snapshot);
    const reported: string[] = [];
    log.cx?.log.read(1 as Index, 2 as Index, 10, () => reported.push('read'));
    snapshot.cx?.append([], () => reported.push('append'));
    log.cost = costs(2);
    snapshot.cost = costs(1);
    poll();
    for (const done of pending) done(null);
    expect(reported).toEqual(['append']);
    expect(() => log.cx?.position).toThrow(expect.objectContaining({ code: 'CONTEXT_REVOKED' }));
    expect(snapshot.cx?.position).toEqual(cursor(1, 10));
    expect(snapshot.cx?.snapshots).toBeNull();
  });

  it('is done when the chosen strategy is done', () => {
    const log = new ScriptedStrategy('log');
    log.cost = costs(1);
    log.answer = { done: cursor(1, 10) };
    const { poll, made } = session(log);
    expect(poll()).toEqual({ done: cursor(1, 10) });
    made.close?.({ sendTo: () => false });
    expect(log.closed).toBe(1);
  });

  it('H27: lets each strategy send messages from close, whether it is abandoned or the whole session ends', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    [log.cost, snapshot.cost] = [costs(1), costs(2)];
    [log.last, snapshot.last] = ['bye', 'farewell'];
    const { poll, made, sent } = session(log, snapshot);
    expect(poll()).toBe('pending');
    expect(sent).toEqual([{ child: 1, message: 'farewell' }]);
    const revoked = expect.objectContaining({ code: 'CONTEXT_REVOKED' });
    expect(() => snapshot.closeContext?.sendTo(toPeerId('n2'), 'one word more')).toThrow(revoked);
    made.close?.({ sendTo: (_, message) => sent.push(message) > 0 });
    made.close?.({ sendTo: (_, message) => sent.push(message) > 0 });
    expect(sent.slice(1)).toEqual([{ child: 0, message: 'bye' }]);
  });

  it('routes each event to the right strategy', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    const { made, cx, sent, started } = session(snapshot, log);
    log.cx?.sendTo(toPeerId('n2'), 'hi');
    snapshot.cx?.sendTo(toPeerId('n2'), 'ho');
    // A child's index follows the order of the strategy names, regardless of the local order of preference.
    expect(sent).toEqual([
      { child: 0, message: 'hi' },
      { child: 1, message: 'ho' },
    ]);
    made.receive({ child: 1, message: 'answer' }, toPeerId('n2'), cx as never);
    snapshot.cx?.start(async () => 1, 'work');
    made.completed?.(started[0] as string, { ok: true, value: 1 }, cx as never);
    expect([log.got, snapshot.got]).toEqual([[], ['answer', 'completed work']]);
    expect(snapshot.cx?.maxMessageBytes).toBe(999);
  });
});

describe('a provider', () => {
  it('routes messages, markers and task results to the right child', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    const { sync, cx, fed } = setUp([snapshot, log]);
    const provider = sync.createProvider(cx as never);
    expect(provider.receive({ child: 1, message: 'for the provider' }, toPeerId('n2'), cx as never)).toBe(
      true,
    );
    expect(provider.receive({ child: 0, message: 'for a session' }, toPeerId('n2'), cx as never)).toBe(false);
    provider.completed?.('0/work', { ok: true, value: 1 }, cx as never);
    provider.marker?.(Uint8Array.of(1, 7, 8), cursor(1, 3), null, cx as never);
    expect(log.got).toEqual(['provider for a session', 'completed work']);
    expect(snapshot.got).toEqual(['provider for the provider', 'marker 7,8']);
    expect(fed).toEqual([]);
    provider.close?.();
    expect([log.closed, snapshot.closed]).toEqual([1, 1]);
  });

  it('prefixes fed bytes with the child index, and leaves invalid values for the runtime to reject', () => {
    const { cx, fed } = setUp([new ScriptedStrategy('log')]);
    const contexts: SyncProviderContext<never, string>[] = [];
    const strategies = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')].map((each) => ({
      ...each,
      messages: each.messages,
      createProvider: (context: SyncProviderContext<never, string>) => {
        contexts.push(context);
        return each.createProvider();
      },
    }));
    autoSync(strategies as unknown as AnyStrategy[]).createProvider(cx as never);
    contexts[1]?.feedCommand({ bytes: Uint8Array.of(7) });
    contexts[1]?.feedCommand({ bytes: 'text' as never });
    expect(fed).toEqual([Uint8Array.of(1, 7), 'text']);
  });

  it('allows the compaction that all children allow, and abstains if all do', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    const { sync, cx } = setUp([log, snapshot]);
    const provider = sync.createProvider(cx as never);
    expect(provider.safeToPrunePrefix?.(cx as never)).toBeNull();
    snapshot.word = 7 as Index;
    expect(provider.safeToPrunePrefix?.(cx as never)).toBe(7);
    log.word = 5 as Index;
    expect(provider.safeToPrunePrefix?.(cx as never)).toBe(5);
  });

  it('calls all children even if one throws', () => {
    const [log, snapshot] = [new ScriptedStrategy('log'), new ScriptedStrategy('snapshot')];
    const { sync, cx } = setUp([log, snapshot]);
    const provider = sync.createProvider(cx as never);
    log.throws = true;
    expect(() => provider.poll?.(cx as never)).toThrow('planted in log');
    expect(snapshot.polls).toBe(1);
  });
});

describe('the combined strategy', () => {
  it('has a signature that depends on its children but not on their order', () => {
    const [a, b, c] = [
      new ScriptedStrategy('a'),
      new ScriptedStrategy('b'),
      new ScriptedStrategy('c'),
    ] as unknown as AnyStrategy[];
    const of = (...strategies: (AnyStrategy | undefined)[]) =>
      autoSync(strategies as AnyStrategy[]).signature;
    expect(of(a, b)).toBe(of(b, a));
    expect(of(a, b)).not.toBe(of(a, c));
    expect(() => autoSync([])).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }));
    expect(() => autoSync([a, a] as AnyStrategy[])).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }));
  });

  it('uses a wire version that all children support', () => {
    const strategies = [
      new ScriptedStrategy('a', { min: 1, max: 3 }),
      new ScriptedStrategy('b'),
    ] as unknown as AnyStrategy[];
    const sync = autoSync(strategies);
    expect(sync.wireVersions).toEqual({ min: 1, max: 3 });
    const text = (version: number, child: number) =>
      textCodec.decode(sync.messages(version).encode({ child, message: 'x' }).subarray(1));
    expect([text(3, 0), text(3, 1), text(2, 0)]).toEqual(['3x', '1x', '2x']);
    const codec = sync.messages(2);
    expect(codec.decode(codec.encode({ child: 1, message: 'x' }))).toEqual({ child: 1, message: 'x' });
    expect(() => codec.decode(Uint8Array.of(2, 1))).toThrow(RangeError);
    expect(() => codec.decode(new Uint8Array(0))).toThrow(RangeError);
  });
});

describe('a child that breaks its contract', () => {
  const broken = (members: object) => Object.assign(new ScriptedStrategy('odd'), members);
  const rejecting = () => Promise.reject(new Error('planted'));
  const providerWith = (members: object) => {
    const { sync, cx } = setUp([broken({ createProvider: () => members })]);
    return { provider: sync.createProvider(cx as never), cx: cx as never };
  };

  it.each([rejecting, () => ({ bytes: 1n, impossible: null }), () => 5])(
    'is passed over, with one warning, if its estimate is wrong (%#)',
    (estimate) => {
      const log = new ScriptedStrategy('log');
      const { poll, cx } = session(
        broken({ createSession: () => ({ estimate, poll: () => 'pending' }) }),
        log,
      );
      const warnings: string[] = [];
      cx.logger.warn = (text) => void warnings.push(text);
      poll();
      log.cost = costs(900);
      poll();
      expect(log.polls).toBe(1);
      expect(warnings).toEqual([expect.stringContaining('estimate of odd returned')]);
    },
  );

  it.each([
    [() => {}, 'createSession of odd returned undefined'],
    [() => ({ poll() {} }), 'poll of odd returned undefined'],
    [() => ({ poll: rejecting }), 'poll of odd returned a promise'],
  ])('is named if its session is wrong (%#)', (createSession, text) => {
    expect(session(broken({ createSession })).poll()).toMatchObject({
      failed: { message: expect.stringContaining(text) },
    });
  });

  it('is named if its provider is wrong', () => {
    const { provider, cx } = providerWith({ poll: () => true, safeToPrunePrefix: () => true });
    expect(() => provider.poll?.(cx)).toThrow('poll of odd returned true');
    expect(() => provider.safeToPrunePrefix?.(cx)).toThrow('safeToPrunePrefix of odd returned true');
    expect(() => providerWith(undefined as never)).toThrow('createProvider of odd returned undefined');
  });

  it('is named if a task fails and it has no method completed', () => {
    const { sync, cx, made } = session(
      broken({ createProvider: () => ({}), createSession: () => ({ poll() {} }) }),
    );
    const warnings: string[] = [];
    cx.logger.warn = (text) => void warnings.push(text);
    for (const each of [made, sync.createProvider(cx as never)]) {
      each.completed?.('0/fetch', { ok: true, value: 1 }, cx as never);
      each.completed?.('0/fetch', { ok: false, error: new Error('planted') }, cx as never);
    }
    expect(warnings).toEqual(Array(2).fill('odd: the task fetch failed: planted'));
  });

  it('is named if its codec is wrong', () => {
    const codec = setUp([broken({ messages: () => ({ encode: String, decode: rejecting }) })]).sync.messages(
      1,
    );
    expect(() => codec.encode({ child: 0, message: 'text' })).toThrow('encode of odd returned a string');
    expect(() => codec.decode(Uint8Array.of(0))).toThrow('decode of odd returned a promise');
    expect(() => setUp([broken({ messages: rejecting })]).sync.messages(1)).toThrow('messages of odd');
    expect(() => autoSync([(() => {}) as never])).toThrow('item 0 is not a sync strategy');
  });
});
