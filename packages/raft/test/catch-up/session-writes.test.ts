import { type Cursor, cursor, type Entry, type Index, joinFrames, type SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { createEntries, type FakeEngineSession, foreignFramer } from './support/engine-session.ts';
import { ScriptedStrategy } from './support/strategy.ts';
import { catchErrorCode, catchErrorMessage, World } from './support/world.ts';

/** The terms of the committed entries. The node has the first two. */
const TERMS = [1, 1, 1, 2, 2, 2];

async function session(): Promise<{
  world: World;
  sync: ScriptedStrategy;
  engineSession: FakeEngineSession;
  answers: AppendRecorder;
}> {
  const sync = new ScriptedStrategy('replay');
  const world = new World([sync]);
  const engineSession = world.open(TERMS);
  await world.run();
  return { world, sync, engineSession, answers: new AppendRecorder(sync) };
}

/** Records the results of appends, in order. */
class AppendRecorder {
  readonly results: string[] = [];
  readonly errors: (SmaltiError | null)[] = [];
  readonly #sync: ScriptedStrategy;

  constructor(sync: ScriptedStrategy) {
    this.#sync = sync;
  }

  append(entries: readonly Entry[], name = 'append'): void {
    this.#sync.cx.append(entries, (error) => {
      this.results.push(`${name}: ${error === null ? 'durable' : `${error.code} ${error.message}`}`);
      this.errors.push(error);
    });
  }
}

const frames = (first: number, terms: readonly number[]): Uint8Array =>
  joinFrames(createEntries(first, terms));

describe('data that a session verifies', () => {
  it('is returned as entries if all of it is valid', async () => {
    const { sync } = await session();
    const entries = sync.cx.verify(frames(3, [1, 2]));
    expect(entries.map(({ index, term }) => [index, term])).toEqual([
      [3, 1],
      [4, 2],
    ]);
    expect(sync.cx.verify(new Uint8Array(0))).toEqual([]);
  });

  it.each([
    ['of a wrong term', frames(3, [1, 1]), 'entry 4 has term 1, but the committed entry has term 2'],
    ['above the ceiling', frames(6, [2, 2]), 'entry 7 is above the ceiling 6'],
    ['not consecutive', joinFrames([...createEntries(3, [1]), ...createEntries(5, [2])]), '5 comes after 3'],
    [
      'of falling terms',
      joinFrames([...createEntries(4, [2]), ...createEntries(5, [1])]),
      'comes after one of term 2',
    ],
    ['cut off', frames(3, [1]).subarray(0, 20), 'incomplete frames'],
    ['of another cluster', joinFrames(createEntries(3, [1], foreignFramer)), 'checksum mismatch in entry 3'],
  ])('is refused, by name, if it is %s', async (_, bytes, why) => {
    const { sync, engineSession, world } = await session();
    expect(catchErrorCode(() => sync.cx.verify(bytes))).toBe('SYNC_REFUSED');
    const text = catchErrorMessage(() => sync.cx.verify(bytes));
    expect(text).toMatch(/^replay: /);
    expect(text).toContain(why);
    await world.run();
    expect(engineSession.appended).toEqual([]);
    expect(world.host.status().session?.strategy).toBe('replay');
  });

  it('is refused if one byte has changed', async () => {
    const { sync } = await session();
    const bytes = frames(3, [1]).slice();
    bytes[24] = (bytes[24] ?? 0) ^ 1;
    expect(catchErrorMessage(() => sync.cx.verify(bytes))).toContain('checksum mismatch in entry 3');
  });

  it('is refused if no leader has announced its term', async () => {
    const { sync, engineSession } = await session();
    engineSession.ceiling = 9 as Index;
    const verify = (): unknown => sync.cx.verify(frames(7, [2]));
    expect(catchErrorMessage(verify)).toContain('no leader has announced the term of entry 7');
    expect(verify).toThrow(expect.objectContaining({ details: expect.objectContaining({ untold: true }) }));
  });

  it('cannot be changed afterwards', async () => {
    const { sync } = await session();
    const [entry] = sync.cx.verify(frames(3, [1])) as readonly { index: number }[];
    expect(() => {
      if (entry !== undefined) entry.index = 5;
    }).toThrow(TypeError);
  });
});

describe('a session’s append', () => {
  it('counts as verified immediately, and calls back in order once durable', async () => {
    const { world, sync, engineSession, answers } = await session();
    answers.append(sync.cx.verify(frames(3, [1])), 'first');
    answers.append(createEntries(4, [2, 2]), 'second');
    expect(sync.cx.verified).toEqual(cursor(2, 5));
    await world.run();
    expect(answers.results).toEqual([]);
    engineSession.completeWrite();
    expect(answers.results).toEqual([]);
    await world.run();
    expect(answers.results).toEqual(['first: durable']);
    engineSession.completeWrite();
    await world.run();
    expect(answers.results).toEqual(['first: durable', 'second: durable']);
    expect(world.host.status().totals.entries).toBe(3);
  });

  it('may overlap existing entries, and writes only the rest', async () => {
    const { world, engineSession, answers } = await session();
    answers.append(createEntries(1, [1, 1, 1]));
    engineSession.completeWrite();
    await world.run();
    expect(engineSession.appended.map(({ index }) => index)).toEqual([3]);
    expect(answers.results).toEqual(['append: durable']);
  });

  it('of duplicates only is answered after the pending writes', async () => {
    const { world, engineSession, answers } = await session();
    answers.append(createEntries(1, [1]), 'old');
    answers.append(createEntries(3, [1]), 'new');
    answers.append(createEntries(3, [1]), 'again');
    await world.run();
    expect(answers.results).toEqual(['old: durable']);
    engineSession.completeWrite();
    await world.run();
    expect(answers.results).toEqual(['old: durable', 'new: durable', 'again: durable']);
  });

  it.each([
    [
      'of a wrong term',
      () => createEntries(3, [2]),
      'entry 3 has term 2, but the committed entry has term 1',
    ],
    ['above the ceiling', () => createEntries(3, [1, 2, 2, 2, 2]), 'entry 7 is above the ceiling 6'],
    [
      'not consecutive',
      () => [...createEntries(3, [1]), ...createEntries(5, [2])],
      'the entries are not consecutive: 5 comes after 3',
    ],
    ['beyond a gap', () => createEntries(4, [2]), 'it starts at 4, but the verified entries end at 2'],
    ['of another cluster', () => createEntries(3, [1], foreignFramer), 'checksum mismatch in entry 3'],
    ['nothing', () => [], 'there are no entries'],
    ['no entry', () => [{}] as Entry[], 'an entry without a frame'],
    ['no array', () => 'x' as unknown as Entry[], 'must be an array'],
  ])('is refused, by name and later, if it is %s', async (_, entries, why) => {
    const { world, sync, engineSession, answers } = await session();
    answers.append(entries());
    expect(answers.results).toEqual([]);
    await world.run();
    expect(answers.results).toHaveLength(1);
    expect(answers.results[0]).toMatch(/^append: SYNC_REFUSED replay: /);
    expect(answers.results[0]).toContain(why);
    expect(engineSession.appended).toEqual([]);
    // The session may go on.
    answers.append(createEntries(3, [1]));
    engineSession.completeWrite();
    await world.run();
    expect(answers.results[1]).toBe('append: durable');
    expect(sync.count('session 1 close')).toBe(0);
  });

  it('is read from the frames, ignoring the entries’ other fields', async () => {
    const { world, engineSession, answers } = await session();
    const [entry] = createEntries(4, [2]);
    if (entry === undefined) throw new Error('no entry');
    answers.append([{ ...entry, index: 3 as Index }]);
    await world.run();
    expect(answers.results[0]).toContain('it starts at 4, but the verified entries end at 2');
    expect(engineSession.appended).toEqual([]);
  });

  it('needs no second term check after verify, even in parts', async () => {
    const { world, sync, engineSession, answers } = await session();
    const entries = sync.cx.verify(frames(3, [1, 2, 2]));
    // After a change of leader, the session may no longer know the terms of these entries.
    Object.assign(engineSession, { termAt: () => undefined });
    answers.append(entries.slice(0, 2));
    answers.append(entries.slice(2));
    engineSession.completeWrite();
    engineSession.completeWrite();
    await world.run();
    expect(answers.results).toEqual(['append: durable', 'append: durable']);
  });

  it('is verified again if any part was not verified', async () => {
    const { world, sync, engineSession, answers } = await session();
    answers.append([...sync.cx.verify(frames(3, [1])), ...createEntries(4, [1])]);
    await world.run();
    expect(answers.results[0]).toContain('entry 4 has term 1, but the committed entry has term 2');
    expect(engineSession.appended).toEqual([]);
  });

  it.each(['verified', 'new'])('is refused if its %s bytes were modified', async (kind) => {
    const { world, sync, engineSession, answers } = await session();
    const bytes = frames(3, [1, 2]).slice();
    const verified = sync.cx.verify(bytes);
    const given = kind === 'new' ? verified.map((entry) => ({ ...entry })) : verified;
    const stamp = frames(3, [1]).length + 24;
    bytes[stamp] = (bytes[stamp] ?? 0) ^ 1;
    answers.append(given);
    await world.run();
    expect(answers.results[0]).toContain('checksum mismatch in entry 4');
    expect(engineSession.appended).toEqual([]);
  });

  it('is refused if its bytes were overwritten with other entries', async () => {
    const { world, sync, engineSession, answers } = await session();
    const bytes = frames(3, [1, 2]).slice();
    const verified = sync.cx.verify(bytes);
    bytes.set(frames(3, [1, 1]));
    answers.append(verified);
    await world.run();
    expect(answers.results[0]).toContain('entry 4 had term 2 when it was verified');
    expect(engineSession.appended).toEqual([]);
  });

  it.each(['verified', 'new'])('is unaffected by later writes to %s bytes', async (kind) => {
    const { sync, engineSession, answers } = await session();
    const bytes = frames(3, [1, 2]).slice();
    const verified = sync.cx.verify(bytes);
    answers.append(kind === 'new' ? verified.map((entry) => ({ ...entry })) : verified);
    bytes.fill(7);
    for (const { frame } of verified) frame.fill(7);
    expect(Buffer.compare(joinFrames(engineSession.appended), frames(3, [1, 2]))).toBe(0);
  });

  it('must still be contiguous after verify', async () => {
    const { world, sync, answers } = await session();
    const entries = sync.cx.verify(frames(3, [1, 2, 2]));
    answers.append(entries.filter(({ index }) => index !== 4));
    await world.run();
    expect(answers.results[0]).toContain('the entries are not consecutive: 5 comes after 3');
  });

  it('must stay within the ceiling after verify, even if an older session verified it', async () => {
    const { world, sync, engineSession, answers } = await session();
    const entries = sync.cx.verify(frames(3, [1, 2, 2]));
    world.host.sessionOver(engineSession.sessionNumber, 'replication');
    const next = world.open(TERMS);
    next.ceiling = 4 as Index;
    await world.run();
    answers.append(entries);
    await world.run();
    expect(answers.results[0]).toContain('entry 5 is above the ceiling 4');
    expect(next.appended).toEqual([]);
  });

  it('is refused after its session has ended, and the node continues', async () => {
    const { world, engineSession, answers } = await session();
    engineSession.isEnded = true;
    answers.append(createEntries(3, [1]));
    await world.run();
    expect(answers.results).toEqual(['append: SYNC_REFUSED replay: session 1 is over']);
    expect(answers.errors[0]?.details).toEqual({ strategy: 'replay', epoch: 1, index: 3 });
  });

  it('is limited while unanswered', async () => {
    const { sync, answers } = await session();
    for (let i = 0; i < 1024; i++) answers.append([]);
    expect(catchErrorCode(() => answers.append([]))).toBe('SYNC_REFUSED');
    expect(catchErrorCode(() => sync.cx.append([], undefined as never))).toBe('TypeError');
  });
});

describe('a session’s commit request', () => {
  it.each([
    ['not verified', cursor(1, 3), 'is not verified: the verified entries end at 2'],
    ['above the ceiling', cursor(2, 7), 'entry 7 is above the ceiling 6'],
    ['of a wrong term', cursor(2, 2), 'entry 2 has term 2, but the committed entry has term 1'],
    ['no cursor', { index: 1.5 } as unknown as Cursor, 'needs a cursor'],
    ['nothing', null as unknown as Cursor, 'needs a cursor'],
  ])('is refused if it is %s', async (_, at, why) => {
    const { sync, engineSession } = await session();
    expect(catchErrorCode(() => sync.cx.setCommitted(at))).toBe('SYNC_REFUSED');
    expect(catchErrorMessage(() => sync.cx.setCommitted(at))).toContain(why);
    expect(engineSession.commits).toEqual([]);
  });

  it('is checked against the log if no leader’s table covers it any more', async () => {
    const { sync, engineSession } = await session();
    Object.assign(engineSession, { termAt: () => undefined });
    expect(catchErrorMessage(() => sync.cx.setCommitted(cursor(2, 2)))).toContain(
      'the committed entry has term 1',
    );
    sync.cx.setCommitted(cursor(1, 2));
    expect(engineSession.commits).toEqual([cursor(1, 2)]);
  });

  it('is refused until it is durable, and then accepted', async () => {
    const { sync, engineSession, answers } = await session();
    answers.append(createEntries(3, [1]));
    expect(catchErrorMessage(() => sync.cx.setCommitted(cursor(1, 3)))).toBe('replay: 3 is not durable');
    engineSession.completeWrite();
    sync.cx.setCommitted(cursor(1, 3));
    expect(engineSession.commits).toEqual([cursor(1, 3)]);
  });
});
