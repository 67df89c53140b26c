import { textCodec } from '@smalti/core';
import { type KvCommand, KvMachine } from '@smalti/keyspace';
import type { Group } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { type Admitted, Gateway, type Refusal } from '../../src/gateway/gateway.ts';
import { guardedGroup } from '../../src/gateway/guarded-group.ts';
import { SendWindow } from '../../src/gateway/send-window.ts';
import { gatewayDeps } from './gateway-deps.ts';

const MIB = 1024 * 1024;
const LIMIT = 64 * MIB;
const COPY: KvCommand = { op: 'copy', key: 'from', to: 'to', when: 'always' };
const TERMS = { attempts: 1, leaseMs: 1_000, maxLostLeases: 0 };
const TAKE: KvCommand = { op: 'takejobs', name: 'q', terms: TERMS, count: 1, suspect: false };

/** Returns a write for which the gateway reserves a little more than `bytes`. */
function write(bytes: number): KvCommand {
  return { op: 'set', key: 'k', value: 'v'.repeat(bytes / 2), when: 'always', expiry: 'never', get: false };
}

/** @param freeBytes the free memory of the tightest voter; null if no voter has reported its memory. */
function gatewayWith(
  freeBytes: number | null,
  more: {
    version?: number;
    online?: boolean;
    electionMinMs?: number;
    machine?: object;
  } = {},
) {
  const machine = new KvMachine();
  const memory = {
    full: [],
    tightest: freeBytes === null ? null : { voter: 'n2', bytes: freeBytes, limit: LIMIT },
  };
  const status = () => ({
    machineVersion: { inForce: more.version ?? machine.version },
    applied: { index: 100 },
    term: 2,
    trouble: 'n1 is catching up',
  });
  const group = { status, briefStatus: status };
  return new Gateway(gatewayDeps({ machine, memory, group, ...more }));
}

function limitsOf(verdict: Admitted | Refusal): { allowance: number; spare: number } {
  return (verdict as unknown as { command: { limits: never } }).command.limits;
}

describe('the free memory', () => {
  it('may be exceeded by 1 MiB, and is reserved until a write is released', () => {
    const gateway = gatewayWith(8 * MIB);
    expect(gateway.admit(write(9 * MIB)).refused).toBe('memory');
    const first = gateway.admit(write(8.5 * MIB)) as Admitted;
    expect([first.refused, gateway.admit(write(2)).refused]).toEqual([null, 'memory']);
    gateway.release(first);
    expect(gateway.admit(write(8.5 * MIB)).refused).toBeNull();
  });

  it('has no reservation once all commands are released, including one that cannot be encoded', () => {
    const gateway = gatewayWith(8 * MIB);
    const commands = [write(MIB), COPY, TAKE, { op: 'unknown' } as unknown as KvCommand];
    const admitted = commands.map((command) => gateway.admit(command) as Admitted);
    expect(gateway.reserved.commands).toBe(4);
    expect(gateway.reserved.bytes).toBeGreaterThan(MIB);
    for (const each of admitted) gateway.release(each);
    expect(gateway.reserved).toEqual({ commands: 0, bytes: 0, drawnBytes: 0 });
  });

  it('goes for three quarters to a command whose growth depends on the state, and other writes get the rest', () => {
    const gateway = gatewayWith(8 * MIB);
    const copy = gateway.admit(COPY) as Admitted;
    expect(limitsOf(copy)).toMatchObject({
      allowance: Math.floor(((8 * MIB - copy.bytes) * 3) / 4),
      spare: LIMIT / 16,
    });
    expect([3.5 * MIB, 2.5 * MIB].map((bytes) => gateway.admit(write(bytes)).refused)).toEqual([
      'memory',
      null,
    ]);
    expect(limitsOf(gateway.admit(COPY)).allowance / MIB).toBeCloseTo((5.5 * 3) / 4, 2);
  });

  it('is shared by the answers in flight, in shrinking parts', () => {
    const gateway = gatewayWith(8 * MIB);
    const limits = [1, 2, 3].map(() => limitsOf(gateway.admit(TAKE)));
    const parts = [1, 1 / 4, 1 / 9];
    expect(limits).toMatchObject(
      parts.map((part) => ({ allowance: Math.floor(6 * MIB * part), spare: Math.floor(4 * MIB * part) })),
    );
  });

  it('is no limit while no voter has reported its memory', () => {
    const gateway = gatewayWith(null);
    expect(limitsOf(gateway.admit(COPY)).allowance).toBeGreaterThan(2 ** 40);
    expect([gateway.isFull, gateway.isShortOfMemory]).toEqual([false, false]);
  });

  it('runs out first for ticket holders, whose error names no node', () => {
    const gateway = gatewayWith(LIMIT / 8);
    expect([gateway.isFull, gateway.isShortOfMemory, gatewayWith(0).isFull]).toEqual([false, true, true]);
    const errors = [gateway.admit(write(2), true), gateway.admit(write(10 * MIB))].map((refusal) =>
      gateway.errorOf(refusal as Refusal),
    );
    expect(errors).toMatchObject(errors.map(() => ({ code: 'OUT_OF_MEMORY', outcome: 'not-applied' })));
    expect(errors.map(({ message }) => message.includes('n2'))).toEqual([false, true]);
  });

  it('must hold the decoded arguments of a command that adds nothing', () => {
    const gateway = gatewayWith(0);
    const refusals = [60_000, 70_000].map(
      (count) => gateway.admit({ op: 'del', keys: Array(count).fill('') }).refused,
    );
    expect(refusals).toEqual([null, 'memory']);
  });
});

describe('the origin of a stored schedule', () => {
  const unmarked = { op: 'setschedules', name: 'q', schedules: [] } as const;
  const marked = { ...unmarked, origin: 'checked' } as const;

  /** Returns what is sent for a member, for a ticket holder, and for a ticket holder that sends no origin. */
  const sentBy = (gateway: Gateway) =>
    [
      gateway.adaptAndAdmit(marked),
      gateway.adaptAndAdmit(marked, true),
      gateway.adaptAndAdmit(unmarked, true),
    ].map((verdict) => (verdict as Admitted).command);

  it('says whether a ticket holder has set it', () => {
    const gateway = gatewayWith(null);
    expect(sentBy(gateway)).toEqual(
      ['checked', 'claimed', 'untrusted'].map((origin) => ({ ...unmarked, origin })),
    );
    expect(gateway.admit(marked)).toMatchObject({ refused: null, command: marked });
  });
});

describe('the work of a command', () => {
  it('is limited in proportion to the election timeout', () => {
    const [usual, slow] = [gatewayWith(null), gatewayWith(null, { electionMinMs: 60_000 })];
    const del = (count: number): KvCommand => ({ op: 'del', keys: Array(count).fill('') });
    const tooMany = del(usual.maxElements + 1);
    expect([usual.admit(del(usual.maxElements)).refused, slow.admit(tooMany).refused]).toEqual([null, null]);
    expect(usual.errorOf(usual.admit(tooMany) as Refusal).code).toBe('COMMAND_TOO_LARGE');
    expect([usual.estimateMs(del(usual.maxElements / 2)), usual.estimateMs(tooMany)]).toEqual([250, 500]);
  });

  it('includes the work that depends on the state', () => {
    const machine = new KvMachine();
    machine.apply({ op: 'sadd', key: 'set', members: ['member'] }, { time: 1 });
    const gateway = gatewayWith(null, { machine });
    const sample = (count: number) => ({ op: 'srandom', key: 'set', seed: 1, count: -count }) as never;
    expect([1_000, 1_000_000].map((count) => gateway.exceedsWork(sample(count)))).toEqual([false, true]);
    expect(gateway.estimateMs(sample(10_000))).toBeGreaterThan(gateway.estimateMs(sample(1_000)));
  });
});

describe('a group at an older machine version', () => {
  it.each([1, 2, 3, 4, 5, 6])('%i gets no command, and its callers are asked to retry', (version) => {
    const gateway = gatewayWith(null, { version, online: true });
    const script = { op: 'eval', mode: 'write', sha: '', source: '', keys: [], args: [] } as const;
    for (const command of [write(2), COPY, script]) {
      const refusal = gateway.adaptAndAdmit(command);
      expect(refusal).toEqual({ refused: 'version', op: command.op, version: 7 });
      expect(gateway.errorOf(refusal as Refusal)).toMatchObject({
        code: 'OFFLINE',
        outcome: 'not-applied',
        retryable: true,
        message: expect.stringContaining('transfer the leadership to an upgraded node'),
      });
    }
  });

  it('asks for an upgrade only on a node that has caught up', () => {
    const machine = { version: 2, commands: textCodec, versionFor: () => 2 };
    const errorOf = (online: boolean) => {
      const gateway = gatewayWith(null, { version: 1, machine, online });
      return gateway.errorOf(gateway.admit('reset' as never) as Refusal);
    };
    expect(errorOf(true)).toMatchObject({ code: 'REJECTED', retryable: false });
    expect(errorOf(false)).toMatchObject({
      code: 'OFFLINE',
      retryable: true,
      message:
        'the command needs the state of the group, which this node does not have yet: n1 is catching up',
    });
  });
});

it('the command of a custom machine reserves twice its size, unless it cannot grow the state', () => {
  const machine = {
    commands: textCodec,
    queries: textCodec,
    grows: (command: string) => command !== 'delete',
  };
  const [gateway, full] = [MIB, 0].map(
    (free) => gatewayWith(free, { machine }) as unknown as Gateway<string>,
  );
  expect(gateway?.admit('x'.repeat(1_000))).toMatchObject({ bytes: 2_160 });
  expect([full?.admit('add').refused, full?.admit('delete').refused, gateway?.estimateMs('add')]).toEqual([
    'memory',
    null,
    0,
  ]);
});

describe('a send window', () => {
  const offer = (window: SendWindow<KvCommand>, bytes: number, command = write(2)) =>
    window.admit({ command, bytes, mayAwaitVersion: false });
  const windowOn = (gateway = gatewayWith(null), clock = { now: () => 0 }) =>
    new SendWindow(gateway, {}, clock);

  it('has at most 4 MiB in flight, or one command of any size', () => {
    const window = windowOn();
    const large = offer(window, 5 * MIB) as Admitted;
    expect([large.refused, offer(window, 1)]).toEqual([null, null]);
    window.settled(large, 5 * MIB, 0, false);
    expect([2 * MIB, 2 * MIB, 1].map((bytes) => offer(window, bytes) !== null)).toEqual([true, true, false]);
  });

  it('refuses a write for lack of memory only when the writes in flight have settled', () => {
    const window = windowOn(gatewayWith(MIB));
    const first = offer(window, 1) as Admitted;
    expect(offer(window, 1, write(4 * MIB))).toBeNull();
    window.settled(first, 1, 0, true);
    expect(offer(window, 1, write(4 * MIB))?.refused).toBe('memory');
  });

  it('grows while commands commit quickly, shrinks while they do not, and starts anew after a burst', () => {
    const window = windowOn(gatewayWith(null), { now: () => 2_000 });
    const inFlight: Admitted[] = [];
    /** Settles commands that were sent at this time, fills the window, and returns its size. */
    const sizeAfter = (count: number, sentAt: number, hasWaiting = true): number => {
      for (const each of inFlight.splice(0, count)) window.settled(each, 1, sentAt, hasWaiting);
      for (let next = offer(window, 1); next !== null; next = offer(window, 1))
        inFlight.push(next as Admitted);
      return window.inFlight;
    };
    expect([sizeAfter(0, 0), sizeAfter(50, 1_500), sizeAfter(20, 0), sizeAfter(50, 0)]).toEqual([
      256, 306, 286, 256,
    ]);
    expect([sizeAfter(50, 1_500), sizeAfter(306, 1_500, false)]).toEqual([306, 256]);
  });
});

describe('a guarded group', () => {
  /** A group whose calls fail, and whose members use a private field. */
  class FailingGroup {
    readonly #id = 'group';
    readonly sent: unknown[] = [];
    get id() {
      return this.#id;
    }
    status() {
      return this.#id;
    }
    handle() {
      return this;
    }
    readonly execute = (commands: unknown) =>
      Promise.reject(new Error(`call ${this.sent.push(commands)} has failed`));
    readonly executeMany = this.execute;
    readonly feed = this.execute;
    readonly feedMany = this.execute;
    submit(command: unknown, done: (error: unknown, executed: null) => void) {
      this.execute(command).catch((error) => done(error, null));
    }
  }
  type Guarded = Pick<
    Group<KvCommand, never, unknown>,
    'execute' | 'executeMany' | 'feed' | 'feedMany' | 'submit'
  >;
  const CALLS: Record<keyof Guarded, (group: Guarded, command: KvCommand) => Promise<unknown>> = {
    execute: (group, command) => group.execute(command),
    executeMany: (group, command) => group.executeMany([write(MIB), command]),
    feed: (group, command) => group.feed(command),
    feedMany: (group, command) => group.feedMany([write(MIB), command]),
    submit: (group, command) => new Promise((_, reject) => group.submit(command, reject)),
  };
  const guarded = (inner = new FailingGroup(), gateway = gatewayWith(8 * MIB)) =>
    guardedGroup(inner as unknown as Group<KvCommand, never, unknown>, gateway);

  it.each(Object.entries(CALLS))(
    'checks %s, also on its handles, and keeps no reservation',
    async (_, call) => {
      const [inner, gateway] = [new FailingGroup(), gatewayWith(8 * MIB)];
      const group = guarded(inner, gateway);
      for (const each of [group, group.handle()]) {
        await expect(call(each, write(10 * MIB))).rejects.toMatchObject({ code: 'OUT_OF_MEMORY' });
        await expect(call(each, COPY)).rejects.toThrow('has failed');
      }
      expect(inner.sent.map((commands) => [commands].flat().at(-1))).toMatchObject(
        [1, 2].map(() => ({ ...COPY, limits: {} })),
      );
      expect(gateway.admit(COPY)).toEqual(gatewayWith(8 * MIB).admit(COPY));
    },
  );

  it('passes its other members on', () => {
    const group = guarded();
    expect([group.id, group.status(), group.constructor]).toEqual(['group', 'group', FailingGroup]);
  });
});
