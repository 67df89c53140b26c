import type { Latin1Reader, Latin1Writer } from '../storage/values/latin1-bytes.ts';
import type { Cost } from './cost.ts';
import type { Database } from './database.ts';
import type { EventRule } from './events.ts';
import type { Field, ValueOf } from './fields.ts';
import { answerListing } from './reads/answer.ts';
import type { Listing } from './reads/listing.ts';
import type { KvError, KvResult } from './result.ts';
import type { Touches } from './touches.ts';

/** The fields of an operation by name, in the order in which they are encoded. */
export type Fields = Readonly<Record<string, Field<unknown>>>;

type ValuesOf<F extends Fields> = { readonly [Name in keyof F]: ValueOf<F[Name]> };

/**
 * How a command is queued during a burst of calls. A `renewal` extends a lease and may overtake other calls.
 * A `completion` ends a lease: it uses reserved queue capacity but stays in call order, so that an earlier
 * write cannot land after the lease has passed to the next holder.
 */
export type Priority = 'renewal' | 'completion' | 'normal';

/**
 * How much of the memory reserve an operation may use. `draining` operations, by which workers and consumers
 * empty a backlog, may use all of it. `limited` operations may use only half, so that they cannot stop the
 * draining. `counting` operations, whose keys often come from requests, may use only a quarter, so that they
 * cannot stop locks. The same holds for `bulk` operations, which the leader sends on its own for any number
 * of stored schedules. The `steps` of jobs get three eighths, so that schedules cannot stop them, and they
 * cannot stop locks.
 */
export type Reserve = 'bulk' | 'counting' | 'steps' | 'limited' | 'draining';

/**
 * The facts about an operation that a client needs. A client must not load the rows, so
 * `machine/client-facts.ts` repeats these facts, and the compiler checks that copy against the rows.
 */
export interface ClientFacts<Values = Record<string, unknown>> {
  /**
   * A command with these field values renews a lease, and has the priority `renewal`. A renewal is
   * idempotent, and a delayed duplicate cannot revive a lease that has ended, so it needs no client session.
   */
  readonly renews?: Partial<Values>;
  /**
   * The field that names the only hash fields that the operation uses: one name, a list of names, or a list
   * of names with values.
   */
  readonly hashFields?: keyof Values;
  /** Set if a client answers this query from its mirror of a key of that type. */
  readonly mirror?: 'string' | 'hash' | 'set' | 'list';
}

/** Encodes the fields of an operation, which follow its opcode. The methods work like those of a `Field`. */
export interface OperationCodec<Values, Op = string> {
  bytes(operation: Values): number;
  write(writer: Latin1Writer, operation: Values): void;
  decode(reader: Latin1Reader): { readonly op: Op } & Values;
}

/**
 * An operation is one row of the machine's table: a command or a query. Once an operation has been released,
 * its encoding and its behaviour must never change.
 */
export interface Operation<Op extends string, F extends Fields> {
  readonly op: Op;
  /**
   * The opcode, which is the first byte of the encoding. Commands and queries share one range: 11 and 12 are
   * transactions, 150 is the prefix for a command's limits, and 160 is the prefix for a database number.
   */
  readonly number: number;
  /** The machine version that introduced the operation. */
  readonly since: 1 | 2 | 3 | 4 | 5 | 6 | 7;
  /**
   * Returns every key, lock or queue that the operation can use. A ticket must grant them all. `touches.ts`
   * has the usual cases.
   */
  touches(operation: NoInfer<ValuesOf<F>>): Touches;
  /** Set if the operation can make the state larger, so that it is refused while a voter is out of memory. */
  readonly grows?: true | ((operation: ValuesOf<F>) => boolean);
  /**
   * Set instead of `grows` if the operation can add memory but should keep working while a voter is out of
   * memory. It then draws on a bounded reserve. An operation with neither may add only a small amount for
   * each item that it changes, and not again and again.
   */
  reserve?(operation: ValuesOf<F>): Reserve | null;
  /** Returns true if the operation removes the job whose lease its fields `name`, `id` and `token` name. */
  completesJob?(operation: ValuesOf<F>): boolean;
  /**
   * Returns the bytes of the further copies that the operation can store of its arguments, such as one name
   * for each listed item.
   */
  copiedBytes?(operation: ValuesOf<F>): number;
  /**
   * Returns an operation that is sent instead if this one is refused for lack of memory. It leaves out what
   * needs the memory.
   */
  lighter?(operation: ValuesOf<F>): { readonly op: string };
  /** Default: `normal`. A renewal is declared in `client`. */
  priority?(operation: ValuesOf<F>): Priority;
  /** False if the operation cannot be a step of a transaction. */
  readonly allowedInTransaction?: false;
  /**
   * Set if the command often changes nothing, and a script's effects may then leave it out. The command must
   * write only through `Database.change`, and must have no events unless it has written a key.
   */
  readonly mayBeNoOp?: true;
  readonly fields: F;
  /** Replaces the field-by-field encoding, for an operation that packs its fields differently. */
  readonly codec?: OperationCodec<ValuesOf<F>, NoInfer<Op>>;
  /**
   * Set if the work or the memory of `run` depends on the state. This function must not write, and may stop
   * counting once the work exceeds `maxWork`. A command with limits is refused if its cost exceeds them, so a
   * released cost must never change.
   */
  cost?(database: Database, operation: ValuesOf<F>, maxWork: number): Cost;
  /**
   * Set if `run` returns fewer items when `mayAnswer` is false. The result is then shortened to fit the
   * limits, and the command is not refused.
   */
  readonly shortens?: true;
  /**
   * Returns the bytes of the values that `run` will return. Only operations of versions 1 and 2 need this,
   * because newer ones call `mayAnswer` themselves.
   */
  answerBytes?(database: Database, operation: ValuesOf<F>): number;
  /**
   * Must be deterministic: it uses only the database and the operation. An error result means that nothing
   * was changed.
   */
  run(database: Database, operation: ValuesOf<F>): KvResult;
  /**
   * Set for a query whose cost depends on the state or on its number of arguments, so that `KvMachine.read`
   * can stream it. The items are those of `run`, except that a random choice may differ, and that an absent
   * key is always an empty list.
   */
  list?(database: Database, operation: ValuesOf<F>): Listing | KvError;
}

/** The facts that every command must state, so that none is left out by accident. */
export interface CommandFacts<F extends Fields> {
  /**
   * True if the server may put the command into one log entry with other commands. The command must then have
   * a short reply, and behave the same inside a transaction.
   */
  readonly batches: boolean | ((command: ValuesOf<F>) => boolean);
  /** Emits the command's keyspace notifications; null if it has none. */
  readonly events: EventRule<ValuesOf<F>> | null;
}

/** A row with the exact types of the facts from which a client's copy is derived. */
type Row<Op extends string, F extends Fields, Names, Client> = Omit<Operation<Op, F>, 'touches'> & {
  /**
   * Returns every key, lock or queue that the operation can use. A ticket must grant them all. `touches.ts`
   * has the usual cases.
   */
  touches(operation: NoInfer<ValuesOf<F>>): Names;
  readonly client?: Client;
};

/** The command or query that a row describes. */
export type Sent<Row> = Row extends { readonly op: infer Op; readonly fields: infer F extends Fields }
  ? { readonly op: Op } & ValuesOf<F>
  : never;

export type AnyOperation = Operation<string, Fields> & Partial<CommandFacts<Fields>>;

/** Declares a command, and infers its type from its fields. */
export function defineCommand<
  const Op extends string,
  F extends Fields,
  Names extends Touches,
  const Client extends ClientFacts<ValuesOf<F>> = never,
>(row: Row<Op, F, Names, Client> & CommandFacts<NoInfer<F>>): Row<Op, F, Names, Client> & CommandFacts<F> {
  return row;
}

/** Declares a query, and infers its type from its fields. */
export function defineQuery<
  const Op extends string,
  F extends Fields,
  Names extends Touches,
  const Client extends ClientFacts<ValuesOf<F>> = never,
>(row: Row<Op, F, Names, Client>): Row<Op, F, Names, Client> {
  return row;
}

/** Declares a query whose `run` returns all items of its listing. */
export function defineListQuery<
  const Op extends string,
  F extends Fields,
  Names extends Touches,
  const Client extends ClientFacts<ValuesOf<F>> = never,
>(
  row: Omit<Row<Op, F, Names, Client>, 'run'> & Required<Pick<Operation<Op, F>, 'list'>>,
): Row<Op, F, Names, Client> {
  return { ...row, run: (database, query) => answerListing(database, row.list(database, query)) };
}
