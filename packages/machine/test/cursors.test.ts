import { createDecipheriv, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { ServiceHost } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { CallFlag } from '../src/formats/raw-call.ts';
import { encodeWrites } from '../src/formats/service-codecs.ts';
import type { IndexPage } from '../src/index.ts';
import { checkSecretRow, isRebuiltKey, SECRET_KEY } from '../src/offline.ts';
import { encodeStored, valueCodec } from '../src/values/value-codec.ts';
import { cardService, IndexedReplica, type Read } from './indexed-replica.ts';

const service = cardService((map) => map.index('byTitle', ['board', 'title']).index('other', ['board', 'x']));
const HOST: Partial<ServiceHost> = { random: { next: () => 0, bytes: randomBytes } };
const flush = () => new Promise((resolve) => setImmediate(resolve));

/** A replica with the cards `r0` to `r5` on the board `a`. */
function withCards({ isOlder = false } = {}): IndexedReplica {
  const replica = Object.assign(new IndexedReplica(service, HOST), { dropsSecret: isOlder });
  return replica.fill(6, (at) => ({ board: 'a', title: `Title ${at}` }));
}

function addSecret(replica: IndexedReplica): void {
  replica.dropsSecret = false;
  replica.build();
}

const readOf = (options: object, values = ['a']): Read => [
  'byTitle',
  values,
  'page',
  { limit: 2, ...options },
];
const limited = <Call extends object>(call: Call) => ({ ...call, flags: CallFlag.limited });

/** Returns the keys of a page, or the reason of its rejection. */
function keysOf(page: unknown): unknown {
  return typeof page === 'string' ? page : (page as IndexPage<unknown>).rows.map(([key]) => key).join();
}

function nextOf(replica: IndexedReplica, options: object = {}): string {
  return (replica.read(...readOf(options)) as IndexPage<unknown>).next as string;
}

function secretOf(replica: IndexedReplica): string | undefined {
  return Reflect.get(replica.machine, 'store').get(SECRET_KEY);
}

describe('an opaque cursor', () => {
  it('shows neither the fields and the key of its row, nor their exact length', () => {
    const replica = withCards();
    const cursor = nextOf(replica);
    expect(cursor).toMatch(/^[\w-]+$/);
    expect(Buffer.from(cursor, 'base64url').toString('latin1')).not.toMatch(/Title|r1/);
    replica.write(['r1', { board: 'a', title: 'Title 1, which has become a good deal longer' }]);
    expect(nextOf(replica)).toHaveLength(cursor.length);
  });

  it.each([0, 52, 53, 54, 55, 56, 57, 58, 59, 60, 200])(
    'keeps an edge that ends like padding (%i)',
    (length) => {
      const replica = withCards();
      const key = `${'k'.repeat(length)}\x80\0`;
      replica.write(...[key, `${key}\0`].map((each): [string, unknown] => [each, { board: 'a', title: '' }]));
      expect(keysOf(replica.read(...readOf({ after: nextOf(replica, { limit: 1 }) })))).toBe(`${key}\0,r0`);
    },
  );

  it('is the same on every replica and in every term, and differs between groups', () => {
    const replica = withCards();
    const successor = replica.successor(service, HOST);
    successor.build();
    expect(nextOf(successor)).toBe(nextOf(replica));
    expect(keysOf(withCards().read(...readOf({ after: nextOf(replica) })))).toBe('invalid-input');
  });

  it('lies between two rows, so that a read in the other direction skips none', () => {
    const replica = withCards();
    expect(keysOf(replica.read(...readOf({ after: nextOf(replica), reverse: true })))).toBe('r1,r0');
    expect(keysOf(replica.read(...readOf({ after: nextOf(replica, { reverse: true }) })))).toBe('r4,r5');
  });

  it.each(['after', 'until', 'before'])('is refused as %s of another where or index', (option) => {
    const replica = withCards();
    const given = { limit: 2, [option]: nextOf(replica) };
    for (const values of [['b'], [], ['a', 'Title 1']])
      expect(replica.read(...readOf(given, values))).toBe('invalid-input');
    expect(replica.read('other', ['a'], 'page', given)).toBe('invalid-input');
  });

  it('stays valid with other bounds', () => {
    const replica = withCards();
    expect(keysOf(replica.read(...readOf({ after: nextOf(replica), lte: 'Title 2' })))).toBe('r2');
  });

  it('is refused if any of its bytes has changed, or is missing', () => {
    const replica = withCards();
    const bytes = Buffer.from(nextOf(replica), 'base64url');
    const changed = [...bytes].flatMap((byte, at) => [bytes.with(at, byte ^ 1), bytes.subarray(0, at)]);
    for (const each of changed)
      expect(replica.read(...readOf({ after: Buffer.from(each).toString('base64url') }))).toBe(
        'invalid-input',
      );
    expect(replica.errors).toEqual([]);
  });

  it('is refused by a state from before the secret, and after that state has drawn its own', () => {
    const [original, restored] = [withCards({ isOlder: true }), withCards({ isOlder: true })];
    addSecret(original);
    const call = service.query('read', readOf({ after: nextOf(original) }));
    expect(() => restored.machine.query(call)).toThrow(/cursor is invalid.*restore/);
    addSecret(restored);
    expect(() => restored.machine.query(call)).toThrow(/cursor is invalid.*restore/);
  });
});

describe('a plain cursor', () => {
  it('keeps its meaning in each direction once there is a secret', () => {
    const replica = withCards({ isOlder: true });
    const after = nextOf(replica, { limit: 3 });
    const read = () => [false, true].map((reverse) => keysOf(replica.read(...readOf({ after, reverse }))));
    expect([after, ...read()]).toEqual([expect.stringContaining('.'), 'r3,r4', 'r1,r0']);
    addSecret(replica);
    expect([nextOf(replica, { after }), ...read()]).toEqual([
      expect.not.stringContaining('.'),
      'r3,r4',
      'r1,r0',
    ]);
    expect(nextOf(replica, { until: after })).toBe(after);
  });

  it('is refused for the holder of a ticket once there is a secret, also beside an equal query of a member', () => {
    const replica = withCards({ isOlder: true });
    const read = readOf({ after: nextOf(replica) });
    const calls = [service.query('read', read), limited(service.query('read', read))];
    const answers = () =>
      replica.ask(...calls.map((call) => replica.hooks.track(call, () => {}).query)).settle();
    expect(answers().map(keysOf)).toEqual(['r2,r3', 'r2,r3']);
    addSecret(replica);
    expect(answers().map(keysOf)).toEqual(['r2,r3', 'invalid-input']);
    expect(replica.round(limited(service.command('read', read)))).toEqual(['invalid-input']);
  });

  it('is refused by a group that has begun with a secret, also for an index of later code', () => {
    const first = new IndexedReplica(cardService()).fill(6, (at) => ({ board: 'a', title: `Title ${at}` }));
    const replica = first.successor(service);
    expect(nextOf(replica)).not.toContain('.');
    expect(replica.read(...readOf({ after: nextOf(withCards({ isOlder: true })) }))).toBe('invalid-input');
  });

  it('is replaced in a live page when the secret arrives', () => {
    const replica = withCards({ isOlder: true });
    let marks = 0;
    replica.ask(replica.hooks.track(service.query('read', readOf({})), () => marks++).query).settle();
    addSecret(replica);
    expect(marks).toBe(1);
  });
});

describe('the secret', () => {
  it('comes with the first writes of a new group, even after a rejection', () => {
    const replica = new IndexedReplica(service, HOST);
    expect(replica.round(service.command('read', readOf({ after: 'x' })))).toEqual(['invalid-input']);
    expect(secretOf(replica)).toBeUndefined();
    replica.write();
    expect(secretOf(replica)).toBeDefined();
  });

  it.each([service, cardService()])('comes from an idle leader of an older state', async (code) => {
    const replica = Object.assign(new IndexedReplica(code, HOST), { dropsSecret: true }).fill(1);
    replica.dropsSecret = false;
    expect(secretOf(replica)).toBeUndefined();
    const { signal } = new AbortController();
    replica.hooks.lead({ ...replica.group, signal, time: () => 7, openHandle: undefined as never });
    replica.settle();
    await flush();
    expect(secretOf(replica)).toBeDefined();
    const entries = replica.log.length;
    replica.settle();
    await flush();
    expect(replica.log).toHaveLength(entries);
  });

  it('does not keep a full node from deleting a row, and is written there', () => {
    const replica = withCards({ isOlder: true });
    replica.hooks.limitMemory(() => 0);
    replica.dropsSecret = false;
    expect([replica.write(['missing']), secretOf(replica)]).toEqual([undefined, undefined]);
    replica.build();
    expect(secretOf(replica)).toBeDefined();
  });

  it('belongs in a dump, which refuses a malformed one', () => {
    expect(isRebuiltKey(SECRET_KEY)).toBe(false);
    checkSecretRow(SECRET_KEY, secretOf(withCards()) as string);
    for (const value of [null, { key: new Uint8Array(15), readsPlain: true }, { key: new Uint8Array(16) }])
      expect(() => checkSecretRow(SECRET_KEY, encodeStored(value))).toThrow('Delete the row');
  });
});

describe('the stored sample', () => {
  /** Every later release must read this sample, so it is never edited. */
  const sample: {
    secret: [key: string, value: string];
    pages: { read: Read; keys: string; next: string | null; previous: string | null }[];
  } = JSON.parse(readFileSync(new URL('cursors-1.sample.json', import.meta.url), 'utf8'));

  it('gives the same rows and cursors', () => {
    const replica = withCards({ isOlder: true });
    replica.apply([
      encodeWrites('write', 0, valueCodec.encode(undefined), { ranges: [], keys: [sample.secret] }),
    ]);
    for (const { read, ...expected } of sample.pages) {
      const page = replica.read(...read) as IndexPage<unknown>;
      expect({ keys: keysOf(page), next: page.next, previous: page.previous }).toEqual(expected);
    }
  });

  it('has cursors that OpenSSL decrypts as AES-GCM-SIV', () => {
    const { key } = valueCodec.decode(Buffer.from(sample.secret[1], 'latin1')) as { key: Uint8Array };
    const bytes = Buffer.from(sample.pages[0]?.next as string, 'base64url');
    const decipher = createDecipheriv('aes-128-gcm-siv' as 'aes-128-gcm', key, new Uint8Array(12));
    decipher.setAuthTag(bytes.subarray(-16)).setAAD(Buffer.from('["cards","board","title"]\x07a\0'));
    const edge = Buffer.concat([decipher.update(bytes.subarray(1, -16)), decipher.final()]);
    expect(edge.toString('latin1')).toBe('\x07Title 1\0r1\0\x80'.padEnd(64, '\0'));
  });
});
