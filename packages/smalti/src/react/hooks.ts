import {
  connectService,
  type ListPage,
  type LiveList,
  type LiveSnapshot,
  type LiveStore,
} from '@smalti/client';
import { encodeQuery, LOADING } from '@smalti/client/internal';
import { compareBytes, SmaltiError } from '@smalti/core';
import type { ServiceDefinition } from '@smalti/machine/internal';
import {
  createContext,
  createElement,
  type ReactNode,
  useContext,
  useEffect,
  useMemo,
  useState,
  useSyncExternalStore,
} from 'react';
import type { ClientState, LiveOptions, ReactHooks, SmaltiProviderProps } from './hook-types.ts';
import { type AnyClient, type Connect, type SessionState, UserHistory, UserSession } from './user-session.ts';

type StoresByName<Data> = Readonly<Record<string, (input: unknown) => LiveStore<Data>>>;

const NO_STORE: LiveStore<never> = { subscribe: () => () => {}, getSnapshot: () => LOADING };

/**
 * Returns a provider and hooks that have the types of a service. Call it once, in a module of its own, which
 * starts with `'use client'` in Next.js. Import the service with `import type`, so that the browser's bundle
 * contains none of its handlers.
 *
 * @example
 * ```ts
 * import { defineService, mapOf } from 'smalti';
 * import { createHooks } from 'smalti/react';
 *
 * // In an application, the nodes' code defines `shop`.
 * const shop = defineService({
 *   name: 'example.com/shop',
 *   state: { stock: mapOf<number>() },
 *   commands: {},
 *   queries: { count: ({ stock }, item: string) => stock.get(item) ?? 0 },
 * });
 *
 * export const { SmaltiProvider, useClient, useLive, useList } = createHooks<typeof shop>();
 * export const Stock = ({ item }: { item: string }) => useLive('count', item).data;
 * ```
 */
export function createHooks<
  Service extends Pick<ServiceDefinition, 'types' | 'logWritesSince'>,
>(): ReactHooks<NonNullable<Service['types']>['commands'], NonNullable<Service['types']>['queries']> {
  return createHooksWith(connectService as Connect);
}

/** Tests pass a `connect` that runs on virtual time. */
export function createHooksWith<Commands, Queries>(connect: Connect): ReactHooks<Commands, Queries> {
  // The value never changes, because that would interrupt the hydration of suspended children.
  const SessionContext = createContext<UserSession | null>(null);
  const history = new UserHistory();

  function SmaltiProvider(props: SmaltiProviderProps): ReactNode {
    return createElement(SessionProvider, { ...props, key: keyOfUser(props.user) });
  }

  function SessionProvider({ addresses, user, ticket, logger, children }: SmaltiProviderProps): ReactNode {
    const [session] = useState(() => new UserSession(user ?? null, { ticket, logger }));
    const joinedAddresses = String(addresses);
    useEffect(() => {
      session.options = { ticket, logger };
    });
    useEffect(() => {
      history.add(session.user);
      return session.open(connect, joinedAddresses, () => history.end());
    }, [session, joinedAddresses]);
    return createElement(SessionContext.Provider, { value: session }, children);
  }

  function useSession(): SessionState & { readonly user: string | null } {
    const session = useContext(SessionContext);
    if (session === null)
      throw new Error(
        'a hook of smalti/react was called outside its provider: render the component within the SmaltiProvider from the same call of createHooks',
      );
    const state = useSyncExternalStore(session.subscribe, session.getSnapshot, session.getServerSnapshot);
    return { ...state, user: session.user };
  }

  function useClient(): ClientState<AnyClient> {
    const { client, error } = useSession();
    const isConnected = useSyncExternalStore(
      client?.onConnectionChange ?? NO_STORE.subscribe,
      () => client?.connection.state === 'connected',
      () => false,
    );
    return { client, error, isConnected };
  }

  /** Returns the snapshot of a store, and whether initial data may stand in for it. */
  function useStore<Data>(kind: 'stores' | 'lists', name: string, input: unknown) {
    const { client, error, user } = useSession();
    const store = client === undefined ? NO_STORE : (client[kind] as StoresByName<Data>)[name]?.(input);
    const { subscribe, getSnapshot } = store as LiveStore<Data>;
    const stored = useSyncExternalStore(subscribe, getSnapshot, NO_STORE.getSnapshot);
    const failure = useMemo(() => error && ({ data: undefined, error, isLoading: false } as const), [error]);
    const snapshot: LiveSnapshot<Data> = failure ?? stored;
    // Initial data never returns once a newer result or another input has replaced it.
    const [firstQuery, setFirstQuery] = useState<Uint8Array | null>(() => encodeQuery(name, input));
    const isInitial =
      firstQuery !== null && snapshot.isLoading && compareBytes(firstQuery, encodeQuery(name, input)) === 0;
    if (firstQuery !== null && !isInitial) setFirstQuery(null);
    // A server's history is empty, and a late part of the page must hydrate as the server has rendered it.
    const hasOnlyUser = useSyncExternalStore(
      NO_STORE.subscribe,
      () => history.hasOnly(user),
      () => true,
    );
    return { snapshot, isInitial: isInitial && hasOnlyUser };
  }

  function useLive(name: string, input: unknown, { initialData }: LiveOptions<unknown> = {}) {
    const { snapshot, isInitial } = useStore('stores', name, input);
    return isInitial && initialData !== undefined ? snapshotOf(initialData) : snapshot;
  }

  function useList(name: string, input: unknown, { initialData }: LiveOptions<ListPage<unknown>> = {}) {
    const { snapshot, isInitial } = useStore<LiveList<unknown>>('lists', name, input);
    // A call of `loadMore` on the initial data waits for the live list.
    const [isLoadingMore, setIsLoadingMore] = useState(false);
    useEffect(() => {
      if (!isLoadingMore || isInitial) return;
      setIsLoadingMore(false);
      snapshot.data?.loadMore?.();
    }, [isLoadingMore, isInitial, snapshot]);
    // The live list renders once before the effect has passed the call on.
    if (isLoadingMore && snapshot.data?.loadMore) return snapshotOf({ ...snapshot.data, isLoadingMore });
    if (!isInitial || initialData === undefined) return snapshot;
    const loadMore = initialData.next === null ? null : () => setIsLoadingMore(true);
    return snapshotOf({ rows: initialData.rows, loadMore, isLoadingMore });
  }

  return { SmaltiProvider, useClient, useLive, useList } as ReactHooks<Commands, Queries>;
}

/**
 * @throws SmaltiError `BAD_OPTION` for a value that is the same for all users, so that no change would show.
 */
function keyOfUser(user: unknown): string | undefined {
  if (user == null) return undefined;
  const isObject = typeof user === 'object' || typeof user === 'function';
  if (!isObject && user !== true && user !== '[object Object]' && !Number.isNaN(user)) return String(user);
  const text = `the user of SmaltiProvider is ${isObject ? 'an object' : user}, which does not tell one user from the next: pass the id of the user, as in user={session.user.id}`;
  throw new SmaltiError('BAD_OPTION', text, { details: { option: 'user' } });
}

function snapshotOf<Data>(data: Data): LiveSnapshot<Data> {
  return { data, error: undefined, isLoading: false };
}
