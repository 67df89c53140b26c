import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import {
  type KeptLogs,
  type LogChange,
  type LogMedium,
  outlineOf,
  storageErrorOf,
  storeOver,
} from '../src/building-blocks/storage/index.ts';
import {
  DiskError,
  type Entry,
  EntryKind,
  type GroupLog,
  type Index,
  type LogStore,
  type LogWrite,
  NO_HARD_STATE,
  ORIGIN,
  type Random,
  type StoreCallback,
  type Term,
  toClusterId,
  toGroupId,
  toPeerId,
} from '../src/index.ts';
import { Framer } from '../src/internal.ts';
import { nodeHasher } from './node-hasher.ts';

const GROUP = toGroupId('ab'.repeat(32));
const framer = new Framer(toClusterId('cd'.repeat(16)), nodeHasher);

function commands(first: number, last: number, term = 1): Entry[] {
  const drafts = Array.from({ length: last - first + 1 }, () => ({
    kind: EntryKind.command,
    payload: new Uint8Array(10),
  }));
  return framer.seal(drafts, first as Index, term as Term, 0);
}

/** A storage backend (`LogMedium`) whose calls stay pending until the test completes them. */
class HeldMedium implements LogMedium {
  readonly location = 'the medium';
  readonly commits: string[] = [];
  /** The entries that `read` returns. */
  entries: readonly Entry[] = [];
  isHeld = false;
  /** Completes the pending call. */
  end: (error?: Error) => void = () => {};

  load = async (): Promise<KeptLogs | null> => null;
  makeRoom = async (): Promise<void> => {};
  close = async (): Promise<void> => {};

  async commit(changes: readonly LogChange[]): Promise<void> {
    this.commits.push(changes.map(show).join(', '));
    await this.#held();
  }

  async read(): Promise<readonly Entry[]> {
    await this.#held();
    return this.entries;
  }

  async #held(): Promise<void> {
    if (!this.isHeld) return;
    await new Promise<void>((resolve, reject) => {
      this.end = (error) => (error === undefined ? resolve() : reject(error));
    });
  }
}

function show(change: LogChange): string {
  if (change.kind === 'append') return `+${change.entries.map(({ index }) => index).join(' ')}`;
  if (change.kind === 'truncate') return `cut ${change.from}`;
  return change.kind === 'hard-state' ? `term ${change.hardState.term}` : change.kind;
}

async function openHeld(): Promise<{ medium: HeldMedium; store: LogStore; log: GroupLog }> {
  const medium = new HeldMedium();
  const store = await storeOver(medium, {
    node: toPeerId('n1'),
    scheduler: { endOfTurn: (work) => setImmediate(work) },
    random: { bytes: (length) => new Uint8Array(length) } as Random,
    plugin: { name: 'held', version: '0.0.0' },
  });
  const log = await promisify<GroupLog>((done) => store.openGroup(GROUP, done));
  await promisify<void>((done) => log.write({ entries: commands(1, 3) }, done));
  medium.isHeld = true;
  medium.commits.length = 0;
  return { medium, store, log };
}

function promisify<T>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}

/** Runs all work that is not blocked. */
async function settle(): Promise<void> {
  for (let i = 0; i < 5; i++) await nextTurn();
}

const term = (number: number): LogWrite => ({ hardState: { ...NO_HARD_STATE, term: number as Term } });

describe('a store over a medium', () => {
  it('commits everything queued while the medium is busy as one batch, with only the last hard state', async () => {
    const { medium, log } = await openHeld();
    const order: number[] = [];
    const write = (number: number, change: LogWrite): void => log.write(change, () => order.push(number));
    write(1, { entries: commands(4, 4) });
    await settle();
    write(2, { entries: commands(5, 6), ...term(2) });
    write(3, { truncateFrom: 6 as Index, entries: commands(6, 7, 2) });
    write(4, {});
    write(5, term(3));
    await settle();
    expect([medium.commits, order]).toEqual([['+4'], []]);
    medium.end();
    await settle();
    expect([medium.commits, order]).toEqual([['+4', '+5 6, cut 6, +6 7, term 3'], [1]]);
    medium.end();
    await settle();
    expect(order).toEqual([1, 2, 3, 4, 5]);
  });

  it('rolls back all pending writes when the medium is full, and then continues', async () => {
    const { medium, log } = await openHeld();
    const before = [log.base, log.last, log.terms, log.bytes, log.hardState];
    const codes: unknown[] = [];
    const note: StoreCallback = (error) => codes.push(error?.code);
    log.write({ truncateFrom: 2 as Index, entries: commands(2, 9, 2), ...term(2) }, note);
    await settle();
    log.prunePrefix(5 as Index, note);
    log.write({ entries: commands(10, 10, 3) }, note);
    medium.end(new DiskError('full', 'file', 'no room'));
    await settle();
    expect(codes).toEqual(['STORAGE_FULL', 'STORAGE_FULL', 'STORAGE_FULL']);
    expect([log.base, log.last, log.terms, log.bytes, log.hardState]).toEqual(before);
    medium.isHeld = false;
    await promisify<void>((done) => log.write({ entries: commands(4, 4) }, done));
    expect(medium.commits.at(-1)).toBe('+4');
  });

  it('serves entries that are not yet durable from memory, without waiting for the medium', async () => {
    const { medium, log } = await openHeld();
    log.write({ entries: commands(4, 6) }, () => {});
    await settle();
    const read = promisify<readonly Entry[]>((done) => log.read(4 as Index, 9 as Index, 1000, done));
    expect((await read).map(({ index }) => index)).toEqual([4, 5, 6]);
    expect(medium.commits).toEqual(['+4 5 6']);
  });

  it('completes a read before a later removal of its entries', async () => {
    const { medium, log } = await openHeld();
    const read = promisify<readonly Entry[]>((done) => log.read(1 as Index, 2 as Index, 1000, done));
    log.prunePrefix(3 as Index, () => {});
    await settle();
    expect(medium.commits).toEqual([]);
    medium.entries = commands(1, 2);
    medium.end();
    expect(await read).toEqual(medium.entries);
    await settle();
    expect(medium.commits).toEqual(['base']);
  });

  it('reports corruption if the medium lacks entries, and fails every later call', async () => {
    const { medium, log } = await openHeld();
    const read = promisify<readonly Entry[]>((done) => log.read(1 as Index, 3 as Index, 1000, done));
    await settle();
    medium.entries = commands(1, 2);
    medium.end();
    const damage = { code: 'STORAGE_CORRUPT', message: expect.stringContaining('the medium is corrupt') };
    await expect(read).rejects.toMatchObject(damage);
    await expect(promisify<void>((done) => log.write({}, done))).rejects.toMatchObject(damage);
    expect(medium.commits).toEqual([]);
  });
});

describe('outlineOf', () => {
  const head = { group: GROUP, base: ORIGIN, configuration: null, hardState: NO_HARD_STATE };

  it('gives the same outline for an asynchronous iterable as for an array', async () => {
    const entries = [...commands(1, 3), ...commands(4, 5, 2)];
    async function* cursor() {
      yield* entries;
    }
    expect(outlineOf(head, entries).last).toEqual({ term: 2, index: 5 });
    expect(await outlineOf(head, cursor())).toEqual(outlineOf(head, entries));
  });

  it('rejects if an entry is missing, and closes the cursor', async () => {
    let isClosed = false;
    async function* cursor() {
      try {
        yield* [...commands(1, 1), ...commands(3, 9)];
      } finally {
        isClosed = true;
      }
    }
    await expect(outlineOf(head, cursor())).rejects.toMatchObject({ name: 'InvariantError' });
    expect(isClosed).toBe(true);
  });
});

describe('a medium that breaks its contract', () => {
  const open = (members: object) =>
    storeOver(Object.assign(new HeldMedium(), members), {
      node: toPeerId('n1'),
      scheduler: { endOfTurn: (work) => setImmediate(work) },
      random: { bytes: (length) => new Uint8Array(length) } as Random,
      plugin: { name: 'held', version: '0.0.0' },
    });
  const identity = { node: 'n1', incarnation: '00' };

  it.each([
    [{ logs: [] }, 'identity is undefined'],
    [{ identity, logs: [Promise.resolve()] }, 'logs[0] is an instance of Promise'],
    [{ identity, logs: [{ group: GROUP, base: { index: '0', term: 0 } }] }, 'logs[0].base.index is a string'],
  ])('is named if load gives a wrong result, even if close is synchronous (%#)', async (kept, text) => {
    await expect(open({ load: async () => kept, close() {} })).rejects.toThrow(
      `load of the medium returned an invalid value: ${text}`,
    );
  });

  it.each([
    [async () => undefined, 'read of the medium returned an invalid value'],
    [() => Promise.reject(new Error('planted')), 'read failed: planted'],
  ])('is named if read fails (%#)', async (read, text) => {
    const store = await open({ read, close() {} });
    const log = await promisify<GroupLog>((done) => store.openGroup(GROUP, done));
    await promisify<void>((done) => log.write({ entries: commands(1, 3) }, done));
    await expect(promisify((done) => log.read(1 as Index, 3 as Index, 1_000, done))).rejects.toThrow(text);
    await promisify<void>((done) => store.close(done));
  });
});

it.each([
  Object.assign(new Error('cannot write'), { code: 'ENOSPC' }),
  Object.assign(new Error('cannot write'), { code: 'EDQUOT' }),
  new Error('commit failed', { cause: new Error('No space left on device') }),
  new Error('MDB_MAP_FULL'),
])('stops on a full disk that may have left half a write, and names DiskError (%#)', (error) => {
  expect(storageErrorOf(error, 'the medium', 'commit')).toMatchObject({
    code: 'STORAGE_FAILED',
    message: expect.stringMatching(/free some space.*DiskError/),
  });
});
