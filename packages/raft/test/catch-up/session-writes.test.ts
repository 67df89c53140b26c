import { type Cursor, cursor, type Entry, type Index, joinFrames, type SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { entriesOf, type FakeEngineSession, foreignFramer } from './support/engine-session.ts';
import { Scripted } from './support/strategy.ts';
import { codeOf, textOf, World } from './support/world.ts';

/** The terms of the committed entries. The node has the first two. */
const TERMS = [1, 1, 1, 2, 2, 2];

async function session(): Promise<{
  world: World;
  sync: Scripted;
  engineSession: FakeEngineSession;
  answers: Answers;
}> {
  const sync = new Scripted('replay');
  const world = new World([sync]);
  const engineSession = world.open(TERMS);
  await world.run();
  return { world, sync, engineSession, answers: new Answers(sync) };
}

/** Records the results of appends, in order. */
class Answers {
  readonly got: string[] = [];
  readonly errors: (SmaltiError | null)[] = [];
  readonly #sync: Scripted;

  constructor(sync: Scripted) {
    this.#sync = sync;
  }

  append(entries: readonly Entry[], name = 'append'): void {
    this.#sync.cx.append(entries, (error) => {
      this.got.push(`${name}: ${error === null ? 'durable' : `${error.code} ${error.message}`}`);
      this.errors.push(error);
    });
  }
}

const frames = (first: number, terms: readonly number[]): Uint8Array => joinFrames(entriesOf(first, terms));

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
    ['not consecutive', joinFrames([...entriesOf(3, [1]), ...entriesOf(5, [2])]), '5 comes after 3'],
    [
      'of falling terms',
      joinFrames([...entriesOf(4, [2]), ...entriesOf(5, [1])]),
      'comes after one of term 2',
    ],
    ['cut off', frames(3, [1]).subarray(0, 20), 'incomplete frames'],
    ['of another cluster', joinFrames(entriesOf(3, [1], foreignFramer)), 'checksum mismatch in entry 3'],
  ])('is refused, by name, if it is %s', async (_, bytes, why) => {
    const { sync, engineSession, world } = await session();
    expect(codeOf(() => sync.cx.verify(bytes))).toBe('SYNC_REFUSED');
    const text = textOf(() => sync.cx.verify(bytes));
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
    expect(textOf(() => sync.cx.verify(bytes))).toContain('checksum mismatch in entry 3');
  });

  it('is refused if no leader has announced its term', async () => {
    const { sync, engineSession } = await session();
    engineSession.ceiling = 9 as Index;
    const verify = (): unknown => sync.cx.verify(frames(7, [2]));
    expect(textOf(verify)).toContain('no leader has announced the term of entry 7');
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
    answers.append(entriesOf(4, [2, 2]), 'second');
    expect(sync.cx.verified).toEqual(cursor(2, 5));
    await world.run();
    expect(answers.got).toEqual([]);
    engineSession.written();
    expect(answers.got).toEqual([]);
    await world.run();
    expect(answers.got).toEqual(['first: durable']);
    engineSession.written();
    await world.run();
    expect(answers.got).toEqual(['first: durable', 'second: durable']);
    expect(world.host.status().totals.entries).toBe(3);
  });

  it('may overlap existing entries, and writes only the rest', async () => {
    const { world, engineSession, answers } = await session();
    answers.append(entriesOf(1, [1, 1, 1]));
    engineSession.written();
    await world.run();
    expect(engineSession.appended.map(({ index }) => index)).toEqual([3]);
    expect(answers.got).toEqual(['append: durable']);
  });

  it('of duplicates only is answered after the pending writes', async () => {
    const { world, engineSession, answers } = await session();
    answers.append(entriesOf(1, [1]), 'old');
    answers.append(entriesOf(3, [1]), 'new');
    answers.append(entriesOf(3, [1]), 'again');
    await world.run();
    expect(answers.got).toEqual(['old: durable']);
    engineSession.written();
    await world.run();
    expect(answers.got).toEqual(['old: durable', 'new: durable', 'again: durable']);
  });

  it.each([
    ['of a wrong term', () => entriesOf(3, [2]), 'entry 3 has term 2, but the committed entry has term 1'],
    ['above the ceiling', () => entriesOf(3, [1, 2, 2, 2, 2]), 'entry 7 is above the ceiling 6'],
    [
      'not consecutive',
      () => [...entriesOf(3, [1]), ...entriesOf(5, [2])],
      'the entries are not consecutive: 5 comes after 3',
    ],
    ['beyond a gap', () => entriesOf(4, [2]), 'it starts at 4, but the verified entries end at 2'],
    ['of another cluster', () => entriesOf(3, [1], foreignFramer), 'checksum mismatch in entry 3'],
    ['nothing', () => [], 'there are no entries'],
    ['no entry', () => [{}] as Entry[], 'an entry without a frame'],
    ['no array', () => 'x' as unknown as Entry[], 'must be an array'],
  ])('is refused, by name and later, if it is %s', async (_, entries, why) => {
    const { world, sync, engineSession, answers } = await session();
    answers.append(entries());
    expect(answers.got).toEqual([]);
    await world.run();
    expect(answers.got).toHaveLength(1);
    expect(answers.got[0]).toMatch(/^append: SYNC_REFUSED replay: /);
    expect(answers.got[0]).toContain(why);
    expect(engineSession.appended).toEqual([]);
    // The session may go on.
    answers.append(entriesOf(3, [1]));
    engineSession.written();
    await world.run();
    expect(answers.got[1]).toBe('append: durable');
    expect(sync.count('session 1 close')).toBe(0);
  });

  it('is read from the frames, ignoring the entries’ other fields', async () => {
    const { world, engineSession, answers } = await session();
    const [entry] = entriesOf(4, [2]);
    if (entry === undefined) throw new Error('no entry');
    answers.append([{ ...entry, index: 3 as Index }]);
    await world.run();
    expect(answers.got[0]).toContain('it starts at 4, but the verified entries end at 2');
    expect(engineSession.appended).toEqual([]);
  });

  it('needs no second term check after verify, even in parts', async () => {
    const { world, sync, engineSession, answers } = await session();
    const entries = sync.cx.verify(frames(3, [1, 2, 2]));
    // After a change of leader, the session may no longer know the terms of these entries.
    Object.assign(engineSession, { termAt: () => undefined });
    answers.append(entries.slice(0, 2));
    answers.append(entries.slice(2));
    engineSession.written();
    engineSession.written();
    await world.run();
    expect(answers.got).toEqual(['append: durable', 'append: durable']);
  });

  it('is verified again if any part was not verified', async () => {
    const { world, sync, engineSession, answers } = await session();
    answers.append([...sync.cx.verify(frames(3, [1])), ...entriesOf(4, [1])]);
    await world.run();
    expect(answers.got[0]).toContain('entry 4 has term 1, but the committed entry has term 2');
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
    expect(answers.got[0]).toContain('checksum mismatch in entry 4');
    expect(engineSession.appended).toEqual([]);
  });

  it('is refused if its bytes were overwritten with other entries', async () => {
    const { world, sync, engineSession, answers } = await session();
    const bytes = frames(3, [1, 2]).slice();
    const verified = sync.cx.verify(bytes);
    bytes.set(frames(3, [1, 1]));
    answers.append(verified);
    await world.run();
    expect(answers.got[0]).toContain('entry 4 had term 2 when it was verified');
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
    expect(answers.got[0]).toContain('the entries are not consecutive: 5 comes after 3');
  });

  it('must stay within the ceiling after verify, even if an older session verified it', async () => {
    const { world, sync, engineSession, answers } = await session();
    const entries = sync.cx.verify(frames(3, [1, 2, 2]));
    world.host.sessionOver(engineSession.epoch, 'replication');
    const next = world.open(TERMS);
    next.ceiling = 4 as Index;
    await world.run();
    answers.append(entries);
    await world.run();
    expect(answers.got[0]).toContain('entry 5 is above the ceiling 4');
    expect(next.appended).toEqual([]);
  });

  it('is refused under an expired epoch, and the node continues', async () => {
    const { world, engineSession, answers } = await session();
    engineSession.over = true;
    answers.append(entriesOf(3, [1]));
    await world.run();
    expect(answers.got).toEqual(['append: SYNC_REFUSED replay: session 1 is over']);
    expect(answers.errors[0]?.details).toEqual({ strategy: 'replay', epoch: 1, index: 3 });
  });

  it('is limited while unanswered', async () => {
    const { sync, answers } = await session();
    for (let i = 0; i < 1024; i++) answers.append([]);
    expect(codeOf(() => answers.append([]))).toBe('SYNC_REFUSED');
    expect(codeOf(() => sync.cx.append([], undefined as never))).toBe('TypeError');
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
    expect(codeOf(() => sync.cx.setCommitted(at))).toBe('SYNC_REFUSED');
    expect(textOf(() => sync.cx.setCommitted(at))).toContain(why);
    expect(engineSession.commits).toEqual([]);
  });

  it('is checked against the log if no leader’s table covers it any more', async () => {
    const { sync, engineSession } = await session();
    Object.assign(engineSession, { termAt: () => undefined });
    expect(textOf(() => sync.cx.setCommitted(cursor(2, 2)))).toContain('the committed entry has term 1');
    sync.cx.setCommitted(cursor(1, 2));
    expect(engineSession.commits).toEqual([cursor(1, 2)]);
  });

  it('is refused until it is durable, and then accepted', async () => {
    const { sync, engineSession, answers } = await session();
    answers.append(entriesOf(3, [1]));
    expect(textOf(() => sync.cx.setCommitted(cursor(1, 3)))).toBe('replay: 3 is not durable');
    engineSession.written();
    sync.cx.setCommitted(cursor(1, 3));
    expect(engineSession.commits).toEqual([cursor(1, 3)]);
  });
});
