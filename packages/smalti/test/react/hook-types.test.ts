import { expectTypeOf, it } from 'vitest';
import type { connectService, LiveList, LiveSnapshot, LiveStore } from '../../src/client.ts';
import { createHooks } from '../../src/react.ts';
import type { notes } from './notes.ts';

const { SmaltiProvider, useClient, useList, useLive } = createHooks<typeof notes>();
type Client = Awaited<ReturnType<typeof connectService<typeof notes>>>;

/** The compiler checks this hook, which never runs. */
function useEveryHook(client: Client): void {
  expectTypeOf(useClient().client).toEqualTypeOf<Client | undefined>();
  expectTypeOf(useLive('size')).toEqualTypeOf<LiveSnapshot<number>>();
  expectTypeOf(useLive('count', { folder: 'a' }, { initialData: 1 })).toEqualTypeOf<LiveSnapshot<number>>();
  expectTypeOf(useList('page', { folder: 'a' })).toEqualTypeOf<LiveSnapshot<LiveList<string>>>();
  expectTypeOf(useList('all').data?.rows[0]?.[1].folder).toEqualTypeOf<string | undefined>();
  expectTypeOf(client.lists.page({ folder: 'a' })).toEqualTypeOf<LiveStore<LiveList<string>>>();
  expectTypeOf<keyof Client['lists']>().toEqualTypeOf<'page' | 'all'>();
  // @ts-expect-error The query needs an input.
  useLive('count');
  // @ts-expect-error The initial data has another type.
  useLive('size', undefined, { initialData: 'one' });
  // @ts-expect-error The query is internal.
  useLive('secret');
  // @ts-expect-error The list adds the cursors.
  useList('page', { folder: 'a', after: '' });
  // @ts-expect-error The list needs an input.
  useList('page');
  // @ts-expect-error The query takes no cursors.
  useList('firstPage');
  // @ts-expect-error A ticket belongs to a user.
  SmaltiProvider({ addresses: 'a:1', ticket: () => '' });
}

it('the hooks and lists take their names, inputs and results from the service', () => {
  expectTypeOf(useEveryHook).toBeFunction();
});
