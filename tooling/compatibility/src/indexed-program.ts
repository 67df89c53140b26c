/**
 * A service that declares indexes if its release has them. Its parent process calls `open` over IPC, and the
 * command `smalti` takes this file as its `--config`.
 */
import { defineService, mapOf, openSmalti, type SmaltiOptions } from 'smalti';

interface Card {
  readonly board: string;
  readonly rank: number;
  readonly slug: string;
}

const BOARDS = ['a', 'é', '\u{1f600}'] as const;
const plain = mapOf<Card>();
const declare = () => plain.index('byBoard', ['board', '-rank']).unique('bySlug', ['slug']);
const cardOf = (number: number): Card => ({
  board: BOARDS[number % BOARDS.length] as string,
  rank: ((number * 7_919) % 100_003) - 50_000.5,
  slug: `slug ${number}`,
});

const schema = {
  '~standard': { version: 1, validate: (value: unknown) => ({ value: Number(value) }) },
} as const;

const machine = defineService({
  name: 'example.com/indexed',
  state: { cards: 'index' in plain ? declare() : (plain as ReturnType<typeof declare>) },
  commands: {
    fill: {
      schema,
      run({ cards }, count) {
        for (let number = 0; number < count; number++) cards.set(`card ${number}`, cardOf(number));
      },
    },
    /**
     * Deletes a row, and moves another. It keeps each slug, so an unusable unique index does not refuse it.
     */
    change: {
      schema,
      run({ cards }, number) {
        cards.delete(`card ${2_500 + (number % 500)}`);
        const key = `card ${(number * 31) % 2_500}`;
        cards.set(key, { ...cardOf(3_000 + number), slug: cards.get(key)?.slug ?? key });
      },
    },
  },
  queries: {
    /** Compares both indexes with a scan of the same state. */
    compare({ cards }) {
      const rows = [...cards.scan()];
      const { byBoard, bySlug } = cards.by;
      const found = [...BOARDS.map((board) => byBoard.where(board).list()), bySlug.where().list()];
      const expected = [
        ...BOARDS.map((board) =>
          rows.filter(([, card]) => card.board === board).sort(([, a], [, b]) => b.rank - a.rank),
        ),
        rows.toSorted(([, a], [, b]) => (a.slug < b.slug ? -1 : 1)),
      ];
      const keysOf = (lists: (typeof rows)[]) =>
        lists.map((list) => list.map(([key]) => key).join()).join(';');
      if (keysOf(found) !== keysOf(expected)) return 'wrong';
      // A weak read can precede `fill`, and a small map proves nothing, because it may be sorted instead.
      return rows.length > 2_000 ? 'right' : null;
    },
  },
});

const config: { readonly machine: unknown } = { machine };
export default config;

process.on('message', ({ id, args }: { id: number; args: [Omit<SmaltiOptions, 'machine'>] }) => {
  openSmalti({ ...args[0], machine }).then(
    () => process.send?.({ id }),
    (error: Error) => process.send?.({ id, error: error.stack }),
  );
});
process.on('disconnect', () => process.exit());
