import {
  badOption,
  type CallOptions,
  type ReadOptions,
  readOptions,
} from '@smalti/collections/internal/backend';
import { SmaltiError } from '@smalti/core';
import { ANY_SERVICE, isOptionsObject } from '@smalti/core-internal';
import type { CallFunction, CallsOf, InputOf, MachineQuery, ResultOf } from '@smalti/machine';
import {
  encodeCall,
  type LiveQueriesOf,
  orderedInputCodec,
  orderedValueCodec,
  type PublicCommands,
} from '@smalti/machine/internal';
import type { Connection } from './connection.ts';
import type { Link } from './link.ts';
import { ListStore, type LiveList } from './list-store.ts';
import type { ListInputOf, ListQueries, RowOf } from './list-types.ts';
import { liveQuery } from './live-query.ts';
import { type LiveStore, LiveStores } from './live-store.ts';
import { QueryStore } from './query-store.ts';
import { MachineClient } from './smalti-client.ts';

const callCodec = {
  encode: (call: MachineQuery) => encodeCall(call),
  decode(): never {
    throw new TypeError('only a node decodes the calls of a service');
  },
};

/**
 * A client of a service from `defineService` knows only the service's type. You therefore cannot enumerate
 * the functions of `commands` and `queries`, and it is the nodes that check the name and the input of each
 * call. These objects have no function for a handler named `then` or `toJSON`. They have one for every other
 * name, so [in NestJS](docs/reference/client.md#nestjs), provide the client instead of these objects.
 */
export class ServiceClient<Commands, Queries> extends MachineClient<MachineQuery, MachineQuery, unknown> {
  /**
   * Each function sends its command like {@link execute}. Internal commands are left out, because the nodes
   * deny them.
   */
  readonly commands: CallsOf<PublicCommands<Commands>, CallOptions> = functionsByName(
    (name) => async (input: unknown, options?: CallOptions) =>
      this.execute(createCall('command', name, input), options),
  );
  /**
   * Each function sends its query like {@link query}. Internal queries are left out, also of `live`,
   * `stores` and `lists`.
   */
  readonly queries: CallsOf<PublicCommands<Queries>, ReadOptions> = functionsByName(
    (name) => async (input: unknown, options?: ReadOptions) =>
      this.query(createCall('query', name, input), options),
  );
  /**
   * `live.NAME(input, { signal })` returns an async iterator over the results of a query, until the signal
   * aborts or this client closes. The first result is linearizable. Each later one is the newest after a
   * change, so a slow reader skips results.
   *
   * The iterator continues on another node after a failover, and never yields an older result after a newer
   * one. It counts against the client's [limit on subscriptions](docs/reference/client.md#limits). It throws
   * if the query fails or the ticket stops allowing it. In a test cluster, wait for a result with
   * `cluster.run(results.next())`.
   */
  readonly live: LiveQueriesOf<PublicCommands<Queries>, Pick<CallOptions, 'signal'>>;
  /**
   * `stores.NAME(input)` returns the {@link LiveStore} of a query, for use in a web page. An error does not
   * end a store: the next result replaces the error. Equal inputs, with their keys in the same order, share
   * one store and one subscription. The call sends nothing, so a component may make it in every render.
   */
  readonly stores: {
    readonly [Name in keyof PublicCommands<Queries>]: CallFunction<
      InputOf<PublicCommands<Queries>[Name]>,
      never,
      LiveStore<ResultOf<PublicCommands<Queries>[Name]>>
    >;
  };

  /**
   * `lists.NAME(input)` returns the store of a [live list](docs/services/indexes.md#a-live-list), which
   * starts with one page of a query and loads more on request. The query must accept the optional cursors
   * `after` and `until`, pass both to one call of `page`, and return that page's `next` with its `rows`.
   * Leave the cursors out of `input`. Equal inputs share one store, and the call sends nothing.
   */
  readonly lists: {
    readonly [Name in keyof ListQueries<Queries>]: CallFunction<
      ListInputOf<ListQueries<Queries>[Name]>,
      never,
      LiveStore<LiveList<RowOf<ListQueries<Queries>[Name]>>>
    >;
  };

  /** `connectService` creates it. */
  constructor(connection: object) {
    super(connection, {
      signature: ANY_SERVICE,
      commands: callCodec,
      queries: callCodec,
      results: orderedValueCodec,
    });
    this.live = functionsByName((name) => (input: unknown, options: Pick<CallOptions, 'signal'> = {}) => {
      const { signal } = readOptions('a live query', options, { signal: true });
      return liveQuery(connection as Connection, encodeQuery(name, input), signal);
    });
    const stores = new ServiceStores(connection as Connection);
    this.stores = functionsByName((name) => (input: unknown) => stores.queryStore(name, input));
    this.lists = functionsByName((name) => (input: unknown) => stores.listStore(name, input));
    connections.set(this, connection as Connection);
  }
}

const connections = new WeakMap<object, Connection>();

/** Returns the link of a service's client, which knows the subject of the client's ticket. */
export function linkOf(client: object): Pick<Link, 'principal' | 'subjectEnded'> {
  return (connections.get(client) as Connection).link;
}

/** Creates and shares the stores of one client. */
class ServiceStores {
  readonly #connection: Connection;
  readonly #queries: LiveStores<QueryStore>;
  readonly #lists: LiveStores<ListStore>;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#queries = new LiveStores(connection);
    this.#lists = new LiveStores(connection);
  }

  queryStore(name: string, input: unknown): QueryStore {
    const query = encodeQuery(name, input);
    return this.#queries.get(query, () => new QueryStore(this.#connection, query));
  }

  /** @throws SmaltiError `BAD_OPTION` if the input has no place for the list's cursors. */
  listStore(name: string, input: unknown = {}): ListStore {
    // A program may describe the first page with cursors that are undefined or null.
    if (!isOptionsObject(input) || (Reflect.get(input, 'after') ?? Reflect.get(input, 'until')) != null)
      throw badOption(`the list ${name}`, 'input', input, 'an object without after and until');
    return this.#lists.get(encodeQuery(name, input), () => {
      // The caller may change its object before a later page is opened.
      const decoded = orderedInputCodec.decode(orderedInputCodec.encode(input));
      const { after: _after, until: _until, ...copy } = decoded as Record<string, unknown>;
      return new ListStore(this.#connection, name, (cursors) =>
        this.queryStore(name, { ...copy, ...cursors }),
      );
    });
  }
}

/**
 * Returns the bytes that identify a query with its input.
 * @throws SmaltiError `ENCODING`
 */
export function encodeQuery(name: string, input: unknown): Uint8Array {
  return encodeCall(createCall('query', name, input));
}

/**
 * Returns an object that has one function for each name. Awaiting, serializing or printing the object calls
 * none of them.
 */
function functionsByName<Functions>(create: (name: string) => unknown): Functions {
  const members = new Map<string | symbol, unknown>([
    ['then', undefined],
    ['toJSON', undefined],
    [Symbol.toPrimitive, () => '[object Object]'],
  ]);
  return new Proxy(Object.freeze({}), {
    get(_, name) {
      if (typeof name === 'string' && !members.has(name)) members.set(name, create(name));
      return members.get(name);
    },
  }) as Functions;
}

/** @throws SmaltiError `ENCODING` */
function createCall(kind: 'command' | 'query', name: string, input: unknown): MachineQuery {
  try {
    return { name, input: orderedInputCodec.encode(input) };
  } catch (cause) {
    const text = `invalid input for the ${kind} ${name}: ${(cause as Error).message}`;
    throw new SmaltiError('ENCODING', text, { outcome: kind === 'command' ? 'not-applied' : 'none', cause });
  }
}
