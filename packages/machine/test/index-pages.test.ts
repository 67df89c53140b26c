import { often } from '@smalti/config/thorough';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineService, type IndexPage, type IndexPageOptions, mapOf } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

interface Note {
  readonly rank: number;
  readonly isHidden: boolean;
  readonly text?: string;
}
type Options = Omit<IndexPageOptions<number>, 'filter'>;

const notes = defineService({
  name: 'test/notes',
  state: { notes: mapOf<Note>().index('byRank', ['rank']) },
  commands: {
    save(state, rows: [string, Note][]) {
      for (const [key, note] of rows) state.notes.set(key, note);
    },
  },
  queries: {
    shown: (state, options: Options) =>
      state.notes.by.byRank.where().page({ ...options, filter: ({ isHidden }) => !isHidden }),
    byKey: (state, wanted: string) =>
      state.notes.by.byRank.where().page({ limit: 9, filter: (_, key) => key === wanted }),
    asynchronous: (state) =>
      // @ts-expect-error A filter must be synchronous.
      state.notes.by.byRank.where().page({ limit: 9, filter: () => Promise.reject(new Error('late')) }),
  },
});

/** A replica with the notes `0`, `1` and so on. In the pattern, `x` is a shown note and `.` a hidden one. */
class Notes extends ServiceReplica {
  constructor(pattern: string, { text = '', hasPlainCursors = false } = {}) {
    super(notes, { maxCommandBytes: 2 ** 24, cluster: () => 'a' });
    this.dropsSecret = hasPlainCursors;
    const rows = [...pattern].map((each, rank): [string, Note] => [
      `${rank}`,
      { rank, isHidden: each === '.', text },
    ]);
    this.round(notes.command('save', rows));
  }

  save(rank: number, isHidden: boolean): void {
    this.round(notes.command('save', [[`${rank}`, { rank, isHidden }]]));
  }

  answer(query: unknown): unknown {
    return this.ask(query).settle()[0];
  }

  shown(options: Options) {
    const { rows, next, previous } = this.answer(notes.query('shown', options)) as IndexPage<Note>;
    return { ranks: rows.map(([, { rank }]) => rank), next, previous };
  }
}

describe('a filtered page', () => {
  it('leads through the rows of a scan with after, and back through the same pages with before', async () => {
    const pattern = fc.string({ unit: fc.constantFrom('x', '.'), maxLength: 30, size: 'max' });
    const property = fc.property(
      pattern,
      fc.integer({ min: 1, max: 4 }),
      fc.boolean(),
      fc.boolean(),
      (rows, limit, reverse, hasPlainCursors) => {
        const replica = new Notes(rows, { hasPlainCursors });
        const ranks = [...rows].flatMap((each, rank) => (each === 'x' ? [rank] : []));
        if (reverse) ranks.reverse();
        const chunk = (at: number) => ranks.slice(at * limit, (at + 1) * limit);
        const last = Math.max(0, Math.ceil(ranks.length / limit) - 1);
        let page = replica.shown({ limit, reverse });
        for (let at = 0; at < last; at++) {
          expect(page.ranks).toEqual(chunk(at));
          page = replica.shown({ limit, reverse, after: page.next });
        }
        expect(page).toMatchObject({ ranks: chunk(last), next: null });
        for (let at = last - 1; at >= 0; at--) {
          const before = page.previous;
          page = replica.shown({ limit, reverse, before });
          expect(page).toMatchObject({ ranks: chunk(at), next: before });
          if (at > 0)
            expect(replica.shown({ limit, reverse, after: page.previous }).ranks).toEqual(chunk(at));
        }
        expect(page.previous).toBeNull();
      },
    );
    await fc.assert(property, { seed: 1, numRuns: often(100, 2500) });
  });

  it.each([false, true])(
    'names no rejected row in the plain previous of a full page (reverse: %s)',
    (reverse) => {
      const replica = new Notes('x.x.x', { hasPlainCursors: true });
      const [afterFirst, afterSecond] = [1, 2].map((limit) => replica.shown({ limit, reverse }).next);
      expect(replica.shown({ limit: 1, reverse, before: afterSecond }).previous).toBe(afterFirst);
    },
  );

  it('passes the key to the filter', () => {
    expect(new Notes('xxx').answer(notes.query('byKey', '1'))).toMatchObject({ rows: [['1', { rank: 1 }]] });
  });

  it('stops after 1,000 rejected rows, in both directions', () => {
    const replica = new Notes(`x${'.'.repeat(2500)}xx`);
    const walk = (option: 'after' | 'before', cursor: string | null): number[][] => {
      const page = replica.shown({ limit: 2, [option]: cursor });
      const onward = option === 'after' ? page.next : page.previous;
      return [page.ranks, ...(onward === null ? [] : walk(option, onward))];
    };
    expect(walk('after', null)).toEqual([[0], [], [2501, 2502]]);
    expect(walk('before', replica.shown({ limit: 1, gte: 2501 }).next)).toEqual([[2501], [], [0]]);
  });

  it('stops after 4 MiB of rejected rows', () => {
    const replica = new Notes('.....x', { text: 'a'.repeat(2 ** 20) });
    const { ranks, next } = replica.shown({ limit: 1 });
    expect([ranks, replica.shown({ limit: 1, after: next }).ranks]).toEqual([[], [5]]);
  });

  it('ends at its last row if it is full, however many rejected rows follow', () => {
    const replica = new Notes(`x${'.'.repeat(1500)}`);
    const { next } = replica.shown({ limit: 1 });
    replica.save(1, false);
    expect(replica.shown({ limit: 1, after: next }).ranks).toEqual([1]);
  });

  it('still reaches the end at which the bound stopped it, after more rejected rows were added', () => {
    const replica = new Notes('.'.repeat(2500));
    const { next: until } = replica.shown({ limit: 1 });
    replica.save(0.5, true);
    expect(replica.shown({ limit: 1, until }).next).toBe(until);
    const { next: farEnd } = replica.shown({ limit: 1, gte: 1200 });
    expect([null, farEnd]).not.toContain(replica.shown({ limit: 1, until: farEnd }).next);
  });

  it('marks a live query when a rejected row starts to match', () => {
    const replica = new Notes('x.xx.');
    let marks = 0;
    replica.answer(replica.hooks.track(notes.query('shown', { limit: 2 }), () => marks++).query);
    replica.save(4, false);
    expect(marks).toBe(0);
    replica.save(1, false);
    expect(marks).toBe(1);
  });

  it('refuses a filter that returns a promise', () => {
    const replica = new Notes('.');
    expect(replica.answer(notes.query('asynchronous', undefined))).toBe('exception');
    expect(replica.errors[0]?.message).toContain('filter returned a promise');
  });
});

it.each(['after', 'until'])('before together with %s is invalid input', (option) => {
  const replica = new Notes('xxx');
  const { next } = replica.shown({ limit: 1 });
  expect(replica.answer(notes.query('shown', { limit: 1, before: next, [option]: next }))).toBe(
    'invalid-input',
  );
});
