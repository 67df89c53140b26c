import { defineService, mapOf } from 'smalti';
import { z } from 'zod';

const Card = z.object({ board: z.string(), title: z.string().max(100), rank: z.number(), done: z.boolean() });
export type Card = z.infer<typeof Card>;
const Cursor = z.string().nullish();

export const boards = defineService({
  name: 'example.com/boards',
  state: {
    cards: mapOf<Card>().index('byRank', ['board', '-rank']).unique('byTitle', ['board', 'title']),
  },
  commands: {
    save: {
      schema: Card.extend({ id: z.string() }),
      run: ({ cards }, { id, ...card }) => cards.set(id, card),
    },
    remove: { schema: z.string(), run: ({ cards }, id) => cards.delete(id) },
  },
  queries: {
    cards: {
      schema: z.object({ board: z.string(), after: Cursor, until: Cursor }),
      run: ({ cards }, { board, after, until }) =>
        cards.by.byRank.where(board).page({ after, until, limit: 20, filter: (card) => !card.done }),
    },
  },
});
