import type { ConnectOptions, ListPage, LiveList, LiveSnapshot, ServiceClient } from '@smalti/client';
import type { ListInputOf, ListQueries, RowOf } from '@smalti/client/internal';
import type { SmaltiError } from '@smalti/core';
import type { InputOf, ResultOf } from '@smalti/machine';
import type { PublicCommands } from '@smalti/machine/internal';
import type { ReactNode } from 'react';

/** The props of `SmaltiProvider`. Pass both `user` and `ticket`, or neither for nodes without credentials. */
export type SmaltiProviderProps = {
  /** The HTTP ports of the nodes, as for `connectService`. Other addresses make the provider reconnect. */
  readonly addresses: string | readonly string[];
  /** Receives the client's warnings. Default: `console`. */
  readonly logger?: ConnectOptions['logger'];
  /** These components, and those within them, can call the hooks. */
  readonly children?: ReactNode;
} & (
  | {
      /**
       * Any id of the signed-in user; null or undefined if there is none. When it changes, the provider
       * closes the client and mounts its children anew, so that no state of one user reaches the next.
       * It is not checked against the ticket. An object or `true` is refused with `BAD_OPTION`.
       */
      readonly user: string | null | undefined;
      /**
       * Fetches the user's ticket, or returns null if the user has signed out, which closes the client. If
       * it throws, the client keeps trying. It may be a new function at each render.
       */
      readonly ticket: () => string | null | Promise<string | null>;
    }
  | { readonly user?: undefined; readonly ticket?: undefined }
);

/** The options of `useLive` and `useList`. */
export interface LiveOptions<Result> {
  /**
   * The result of the same query on the server, with the input of the component's first render. The hook
   * returns it on the server, and in the browser until the first live result or error, or until the input
   * changes. Once the provider's `user` has changed, or any error has closed a client for good, it is
   * ignored until the page is loaded again.
   */
  readonly initialData?: Result | undefined;
}

/** The result of `useClient`. */
export interface ClientState<Client> {
  /** The client; undefined on the server, before the first connection, and while there is an error. */
  readonly client: Client | undefined;
  /** Why the provider has no client; undefined while it has one or makes its first attempt. */
  readonly error: SmaltiError | undefined;
  /** True while the client has a node with a leader. Otherwise the results may be out of date. */
  readonly isConnected: boolean;
}

/** The arguments of a hook after the name of its query. The input may be omitted if the query allows that. */
export type HookArguments<Input, Result> = undefined extends Input
  ? [input?: Input, options?: LiveOptions<Result>]
  : [input: Input, options?: LiveOptions<Result>];

/** The provider and the hooks of one service, from {@link createHooks}. */
export interface ReactHooks<Commands, Queries> {
  /**
   * Connects when it has mounted, and so never on a server. It keeps trying while the nodes are unreachable,
   * and closes the client when it unmounts or its user signs out.
   */
  readonly SmaltiProvider: (props: SmaltiProviderProps) => ReactNode;
  /** Returns the provider's client, with which a component sends commands. */
  readonly useClient: () => ClientState<ServiceClient<Commands, Queries>>;
  /**
   * Returns the newest result or error of a live query. Inputs are compared by value, including the order of
   * their keys, and components with equal inputs share one subscription.
   */
  readonly useLive: <Name extends keyof PublicCommands<Queries>>(
    name: Name,
    ...rest: HookArguments<InputOf<PublicCommands<Queries>[Name]>, ResultOf<PublicCommands<Queries>[Name]>>
  ) => LiveSnapshot<ResultOf<PublicCommands<Queries>[Name]>>;
  /**
   * Works like `useLive` for a paged query, as {@link ServiceClient.lists} describes. Its `initialData` is
   * the first page.
   */
  readonly useList: <Name extends keyof ListQueries<Queries>>(
    name: Name,
    ...rest: HookArguments<
      ListInputOf<ListQueries<Queries>[Name]>,
      ListPage<RowOf<ListQueries<Queries>[Name]>>
    >
  ) => LiveSnapshot<LiveList<RowOf<ListQueries<Queries>[Name]>>>;
}
