// This file infers the lists of a service from the types of its queries.
import type { InputOf, ResultOf } from '@smalti/machine';
import type { PublicCommands } from '@smalti/machine/internal';
import type { ListPage } from './list-store.ts';

/** The public queries that take the optional cursors `after` and `until`, and return a {@link ListPage}. */
export type ListQueries<Queries> = {
  [Name in keyof PublicCommands<Queries> as ResultOf<PublicCommands<Queries>[Name]> extends ListPage<unknown>
    ? 'after' | 'until' extends keyof NonNullable<InputOf<PublicCommands<Queries>[Name]>>
      ? Name
      : never
    : never]: PublicCommands<Queries>[Name];
};

/** The input of a list is that of its query, without the cursors. It is optional if all its fields are. */
export type ListInputOf<Declared> =
  NonNullable<InputOf<Declared>> extends infer Input
    ? Input extends unknown
      ? Omit<Input, 'after' | 'until'> | (object extends Omit<Input, 'after' | 'until'> ? undefined : never)
      : never
    : never;

/** The type of the rows that a query returns for a list. */
export type RowOf<Declared> = ResultOf<Declared> extends ListPage<infer Row> ? Row : never;
