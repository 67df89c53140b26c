/** Declares the map `cards` of the simulated service, its indexes, and the handlers that use them. */
import { anyInput } from '@smalti/config/any-input';
import { RejectCommand } from '@smalti/core';
import {
  type IndexPage,
  type IndexPageOptions,
  type IndexRange,
  type MachineMap,
  type MapDeclaration,
  mapOf,
  type QueryContext,
  type ReadonlyMachineMap,
  type ServiceContext,
  type UniqueIndex,
} from '@smalti/machine';
import {
  Answer,
  accepts,
  answerByScan,
  type Card,
  type Fields,
  type Read,
  type Row,
  selectRows,
} from './scan.ts';

/** A walk whose cursors do not advance ends here. The map has fewer rows. */
const MAX_WALKED_PAGES = 30;

export interface Declaration {
  readonly name: string;
  readonly fields: Fields;
  readonly isUnique: boolean;
}

export type Edit =
  | { readonly op: 'set'; readonly key: string; readonly card: Card }
  /** Changes only fields that no unique index has. */
  | { readonly op: 'update'; readonly key: string; readonly change: Pick<Card, 'rank' | 'version'> }
  | { readonly op: 'swap'; readonly keys: readonly [string, string] }
  | { readonly op: 'delete'; readonly key: string }
  | { readonly op: 'clear' }
  | { readonly op: 'read'; readonly read: Read }
  | { readonly op: 'schedule'; readonly key: string; readonly delayMs: number; readonly edits: Edit[] }
  | { readonly op: 'reject' };

export type Reader = 'command' | 'scheduled command' | 'query' | 'live query';

/** The store from which a handler reads. Reading it directly adds nothing to the reads of a live query. */
export interface RawStore {
  get(key: string): string | undefined;
  entries(from: string, reverse: boolean): Iterable<[string, string]>;
}

export interface CardObserver {
  /**
   * Receives each answer of an index, within the handler that has read it.
   * @param cursor the new cursor of a page.
   */
  onAnswer(reader: Reader, read: Read, answer: string, store: RawStore, cursor?: string): void;
  /** Receives the state that a command has left, before the leader checks its uniqueness. */
  onEdited(at: ServiceContext['at'], writtenKeys: readonly string[], store: RawStore): void;
}

/** The part of a node's code that concerns the cards. */
export interface CardCode {
  readonly declarations: readonly Declaration[];
  readonly observer?: CardObserver;
}

/** The input of a client's live list. */
export interface ListInput {
  readonly read: Read;
  readonly after?: string;
  readonly until?: string;
}

type Cards = ReadonlyMachineMap<Card>;

export function declareCards({ declarations, observer }: CardCode = { declarations: [] }) {
  const declarationOf = (read: Read) => declarations.find(({ fields }) => `${fields}` === `${read.fields}`);
  /** Code that lacks the index scans the map, as it did before the index was declared. */
  const answer = (cards: Cards, reader: Reader, read: Read): string => {
    const declared = declarationOf(read);
    if (declared === undefined || (read.method === 'get' && !declared.isUnique))
      return answerByScan([...cards.scan()] as Row[], read);
    const report = (text: string, cursor?: string): string => {
      observer?.onAnswer(reader, read, text, storeOf(cards), cursor);
      return text;
    };
    try {
      return report(...readIndex(indexOf(cards, declared), read));
    } catch (error) {
      if (error instanceof RangeError && error.message.startsWith(Answer.severalRows))
        return report(Answer.severalRows);
      if (error instanceof RangeError && error.message.includes('entry without a row'))
        return report('an entry without a row');
      if (error instanceof RejectCommand && error.reason === 'invalid-input')
        return report(Answer.invalidCursor);
      if (!(error instanceof RejectCommand && error.reason === 'index-not-ready')) throw error;
      report(Answer.notReady);
      // A live query that fails would end.
      if (reader === 'live query') return Answer.notReady;
      throw error;
    }
  };
  const editor =
    (reader: Reader) =>
    ({ cards }: { cards: MachineMap<Card> }, edits: readonly Edit[], context: ServiceContext): void => {
      const written: string[] = [];
      const put = (key: string, card: Card | undefined): void => {
        written.push(key);
        if (card === undefined) cards.delete(key);
        else cards.set(key, card);
      };
      for (const edit of edits) {
        if (edit.op === 'set') put(edit.key, edit.card);
        else if (edit.op === 'delete') put(edit.key, undefined);
        else if (edit.op === 'clear') cards.clear();
        else if (edit.op === 'read') answer(cards, reader, edit.read);
        else if (edit.op === 'reject') context.reject('REFUSED');
        else if (edit.op === 'schedule') context.schedule(edit.key, edit.delayMs, 'reviewCards', edit.edits);
        else if (edit.op === 'update') {
          const card = cards.get(edit.key);
          if (card !== undefined) put(edit.key, { ...card, ...edit.change });
        } else {
          const [a, b] = edit.keys.map((key) => cards.get(key));
          put(edit.keys[0], b);
          put(edit.keys[1], a);
        }
      }
      observer?.onEdited(context.at, written, storeOf(cards));
    };
  const query = (reader: Reader) => (state: { cards: Cards }, read: Read) =>
    answer(state.cards, reader, read);
  /** Code that lacks the index returns the whole list as its first page, and knows no cursors. */
  const listCards = (
    { cards }: { cards: Cards },
    { read, after, until }: ListInput,
    context: QueryContext,
  ) => {
    const declared = declarationOf(read);
    if (declared !== undefined)
      return indexOf(cards, declared)
        .where(...(read.values as []))
        .page({ ...pageOptionsOf(read), after, until });
    if ((after ?? until) !== undefined) context.reject('invalid-input');
    return { rows: selectRows([...cards.scan()] as Row[], read), next: null };
  };
  return {
    state: { cards: declareMap(declarations) },
    commands: {
      editCards: withSchema(editor('command')),
      reviewCards: { internal: true as const, run: editor('scheduled command') },
    },
    queries: {
      readCards: withSchema(query('query')),
      followCards: withSchema(query('live query')),
      listCards: withSchema(listCards),
    },
  };
}

function withSchema<Run extends (state: never, input: never, context: never) => unknown>(run: Run) {
  return { schema: anyInput<Parameters<Run>[1]>(), run };
}

function declareMap(declarations: readonly Declaration[]): MapDeclaration<Card> {
  // The fields are drawn at run time, so the types cannot follow them.
  return declarations.reduce(
    (map, { name, fields, isUnique }) =>
      isUnique ? map.unique(name, fields as never) : map.index(name, fields as never),
    mapOf<Card>(),
  );
}

function indexOf(cards: Cards, { name }: Declaration): UniqueIndex<Card, []> {
  return Reflect.get(cards, 'by')[name];
}

function readIndex(index: UniqueIndex<Card, []>, read: Read): [answer: string, cursor?: string] {
  const { method, reverse, limit } = read;
  const [values, bounds] = [read.values as [], read.bounds as object | undefined];
  if (method === 'get') {
    const row = index.get(...values);
    return [Answer.ofRows(row === undefined ? [] : [row])];
  }
  const range = index.where(...values);
  if (method === 'count') return [`${range.count(bounds)}`];
  if (method === 'list') return [Answer.ofRows(range.list({ ...bounds, reverse, limit }))];
  if (method === 'walk') return [walk(range, pageOptionsOf(read))];
  const [after = null, until = null, before = null] = [read.after, read.until, read.before].map(
    (each) => each?.text,
  );
  const { rows, next, previous } = range.page({ ...pageOptionsOf(read), after, until, before });
  const [start, end] = before === null ? [previous, next] : [next, previous];
  if (start !== (before ?? after)) return ['a page that has changed its given cursor'];
  if (end === null || end === until) return [Answer.ofPage(rows, end === null ? null : 'until')];
  return [Answer.ofPage(rows, 'a new cursor'), end];
}

function walk(range: IndexRange<Card, never>, options: IndexPageOptions<never, Card>): string {
  let page: IndexPage<Card> = range.page(options);
  const forth = [...page.rows];
  for (let pages = 1; page.next !== null && pages < MAX_WALKED_PAGES; pages++) {
    page = range.page({ ...options, after: page.next });
    forth.push(...page.rows);
  }
  const back = [...page.rows];
  for (let pages = 1; page.previous !== null && pages < MAX_WALKED_PAGES; pages++) {
    page = range.page({ ...options, before: page.previous });
    back.unshift(...page.rows);
  }
  return Answer.ofWalk(forth, back);
}

function pageOptionsOf({ bounds, reverse, limit = 1, filter }: Read): IndexPageOptions<never, Card> {
  return { ...(bounds as object), reverse, limit, filter: filter && ((card) => accepts(filter, card)) };
}

function storeOf(cards: Cards): RawStore {
  return (cards as unknown as { scope: { store: RawStore } }).scope.store;
}
