/**
 * Three services store the same cards: without an index, with one that is kept by hand, and with a declared
 * one.
 */
import { defineService, mapOf, type WritableState } from 'smalti';

export interface Card {
  readonly board: string;
  readonly rank: number;
  readonly title: string;
  readonly text: string;
}

export type CardRow = [id: string, card: Card];

/** Each board has this many cards, however many there are in all. */
const CARDS_PER_BOARD = 200;
const PAGE_ROWS = 50;
const name = 'example.com/cards';

/** Neighbouring ids belong to distant boards, so a backfill writes its entries in a scattered order. */
export function cardRow(number: number, total: number, change: Partial<Card> = {}): CardRow {
  const board = boardName((number * 7919) % Math.ceil(total / CARDS_PER_BOARD));
  const text = Math.imul(number, 0x9e37_79b1).toString(36).repeat(20);
  return [`card-${String(number).padStart(8, '0')}`, { board, rank: number, title: 'new', text, ...change }];
}

export function boardName(number: number): string {
  return `board-${number}`;
}

const cards = mapOf<Card>();

function put(state: WritableState<{ cards: typeof cards }>, rows: CardRow[]): void {
  for (const [id, card] of rows) state.cards.set(id, card);
}

export const unindexed = defineService({ name, state: { cards }, commands: { put } });

export const declared = defineService({
  name,
  state: { cards: cards.index('byBoard', ['board', 'rank']) },
  commands: { put },
  queries: {
    page: (state, board: string) => state.cards.by.byBoard.where(board).page({ limit: PAGE_ROWS }),
    count: (state, board: string) => state.cards.by.byBoard.where().count({ gt: board }),
  },
});

export const handKept = defineService({
  name,
  state: { cards, byBoard: mapOf<string>() },
  commands: {
    put(state, rows: CardRow[]) {
      for (const [id, card] of rows) {
        const keyOf = ({ board, rank }: Card) =>
          `${encodeURIComponent(board)}/${String(rank).padStart(15, '0')}/${id}`;
        const old = state.cards.get(id);
        const [before, after] = [old && keyOf(old), keyOf(card)];
        if (before !== after) {
          if (before !== undefined) state.byBoard.delete(before);
          state.byBoard.set(after, id);
        }
        state.cards.set(id, card);
      }
    },
  },
});
