import { type Cursor, RejectCommand, SmaltiError } from '@smalti/core';
import type { ServiceHost } from '@smalti/core-internal';
import { encodeWrites } from '../src/formats/service-codecs.ts';
import {
  defineService,
  type IndexableMap,
  type MachineMap,
  type MapDeclaration,
  mapOf,
} from '../src/index.ts';
import { encodeIndexCall } from '../src/indexes/index-calls.ts';
import { encodeStored, valueCodec } from '../src/values/value-codec.ts';
import { ServiceReplica } from './service-replica.ts';

/** The input of the query `read`: an index, the values for `where`, a method and its options. */
export type Read = [name: string, values: unknown[], method: 'list' | 'page' | 'count', options?: unknown];

/** A pair without a value deletes its key, and null clears the map. */
export type Change = [key: string, value?: unknown] | null;
export type Declare = (map: IndexableMap<Record<string, string>>) => MapDeclaration<unknown>;

/** The tests choose indexes, methods and values at run time, so they bypass the types. */
function indexOf(cards: object, name: string) {
  return Reflect.get(cards, 'by')[name];
}

function read({ cards }: { cards: object }, [name, values, method, given]: Read): unknown {
  return indexOf(cards, name)
    .where(...values)
    [method](given);
}

function change(cards: MachineMap<unknown>, given: Change): void {
  if (given === null) cards.clear();
  else if (given.length === 1) cards.delete(given[0]);
  else cards.set(given[0], given[1]);
}

/** Defines a service with a map of cards, on which `declare` puts indexes. */
export function cardService(
  declare: Declare = (map) => map,
  {
    notes = mapOf(),
    ...options
  }: { notes?: MapDeclaration<unknown>; version?: number; logWritesSince?: number } = {},
) {
  return defineService({
    name: 'test/cards',
    ...options,
    state: { cards: declare(mapOf()), notes },
    commands: {
      write({ cards }, changes: Change[]) {
        for (const each of changes) change(cards, each);
      },
      /** Returns the result of the read after each change. */
      writeAndRead: (state, [changes, input]: [Change[], Read]) =>
        changes.map((each) => {
          change(state.cards, each);
          return read(state, input);
        }),
      read,
      readLater: (_, input: Read, { schedule }) => {
        for (let i = 0; i < 20; i++) schedule(`task ${i}`, 0, 'read', input);
      },
    },
    queries: {
      read,
      get: ({ cards }, [name, ...values]: [string, ...unknown[]]) => indexOf(cards, name).get(...values),
    },
  });
}

/** A replica of {@link cardService}. */
export class IndexedReplica extends ServiceReplica {
  readonly service: ReturnType<typeof cardService>;

  constructor(service: ReturnType<typeof cardService>, host: Partial<ServiceHost> = {}) {
    super(service, { maxCommandBytes: 2 ** 22, cluster: () => 'a', ...host });
    this.service = service;
  }

  get indexes() {
    return this.hooks.stats().indexes;
  }

  /** The number of keys in the store, including the hidden ones. */
  get storedKeys(): number {
    return this.machine.createSnapshot(1).length;
  }

  write(...changes: Change[]): unknown {
    return this.round(this.service.command('write', changes))[0];
  }

  /** Adds the rows `r0`, `r1` and so on. */
  fill(count: number, value: (at: number) => unknown = (rank) => ({ rank })): this {
    this.write(...Array.from({ length: count }, (_, at): [string, unknown] => [`r${at}`, value(at)]));
    return this;
  }

  read(...input: Read): unknown {
    return this.ask(this.service.query('read', input)).settle()[0];
  }

  keys(name: string, values: unknown[] = [], options = {}): unknown {
    const rows = this.read(name, values, 'list', options);
    return Array.isArray(rows) ? rows.map(([key]) => key) : rows;
  }

  step(): unknown {
    return this.round(encodeIndexCall('step'))[0];
  }

  /** Runs steps until none is left, and returns their number. */
  build(): number {
    let steps = 0;
    while (this.step() === 'done') steps += 1;
    return steps;
  }

  /** Returns the leader of the next term, which runs other code and has applied this replica's log. */
  successor(service = this.service, host: Partial<ServiceHost> = {}): IndexedReplica {
    const next = new IndexedReplica(service, host);
    for (const [at, command] of this.log.entries()) {
      next.term = this.terms[at] as number;
      next.apply([command]);
    }
    next.term = this.term + 1;
    return next;
  }

  /** Applies a write of a leader that knows no indexes, in a term of its own. */
  applyOldWrite(key: string, value: unknown): void {
    this.term += 1;
    const keys = [[key.includes('\0') ? key : `cards\0${key}`, encodeStored(value)]] as const;
    this.apply([encodeWrites('write', 0, valueCodec.encode(undefined), { ranges: [], keys })]);
  }

  /** Returns a handle that sends each command through a round of this replica. */
  get group() {
    return {
      execute: async (call: unknown): Promise<{ result: unknown; at?: Cursor }> => {
        // A call that overruns its time for the first time has no outcome, and is offered again.
        const prepare = () => this.hooks.prepare([this.roundCall(call)], 1e6)[0];
        const bytes = prepare() ?? prepare();
        const { reason, message } = this.machine.commands.decode(
          bytes as Uint8Array,
        ) as Partial<RejectCommand>;
        const [result] = this.apply([bytes as Uint8Array]);
        if (reason === undefined) return { result };
        throw new SmaltiError('REJECTED', reason, { cause: new RejectCommand(reason, message) });
      },
    };
  }
}
