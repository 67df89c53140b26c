/** Checks the indexes of a service to which a leader of 0.7.0 has written, without maintaining them. It is also a module for `--config`. */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { defineService, mapOf, openSmalti } from 'smalti';

interface Card {
  readonly board: string;
  readonly rank: number;
  readonly slug: string;
}

const BOARDS = ['a', 'é', '\u{1f600}'];

const machine = defineService({
  name: 'example.com/indexed',
  state: { cards: mapOf<Card>().index('byBoard', ['board', '-rank']).unique('bySlug', ['slug']) },
  commands: {},
  queries: {
    /** Returns the keys in the order of both indexes, and the same from a scan. */
    compare({ cards }) {
      const rows = [...cards.scan()];
      const { byBoard, bySlug } = cards.by;
      const keysOf = (lists: (typeof rows)[]) => lists.map((list) => list.map(([key]) => key));
      const sortBoard = (board: string) => rows.filter(([, card]) => card.board === board).sort(([, a], [, b]) => b.rank - a.rank);
      return {
        count: rows.length,
        indexed: keysOf([...BOARDS.map((board) => byBoard.where(board).list()), bySlug.where().list()]),
        scanned: keysOf([...BOARDS.map(sortBoard), rows.toSorted(([, a], [, b]) => (a.slug < b.slug ? -1 : 1))]),
      };
    },
  },
});

export default { machine };

export const cardsApi = {
  /** Opens the directory, requires that the first answer of the indexes is right, and returns the number of rows. */
  async checkCards(data: string): Promise<number> {
    // A query may run for a quarter of the election timeout, which must suffice on a busy machine.
    const member = await openSmalti({ machine, data, timing: { electionMinMs: 8_000, electionMaxMs: 12_000 } });
    for (; ; await setTimeout(10)) {
      const answer = await member.queries.compare().catch((error) => assert.equal(error.cause?.reason, 'index-not-ready', error));
      if (answer === undefined) continue;
      assert.deepEqual(answer.indexed, answer.scanned);
      await member.close();
      return answer.count;
    }
  },
};
