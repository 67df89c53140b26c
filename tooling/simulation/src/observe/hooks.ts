import type { Watch } from './watch.ts';

type Hook = Exclude<keyof Watch, 'name'>;

/** The callbacks of each hook, in the order of the watches (invariant checkers). */
export type Hooks = { readonly [Name in Hook]: readonly NonNullable<Watch[Name]>[] };

/** Collects the callbacks once per run, because most watches (invariant checkers) implement few hooks and some hooks fire on every event. */
export function hooksOf(watches: readonly Watch[]): Hooks {
  const of = <Name extends Hook>(name: Name): readonly NonNullable<Watch[Name]>[] =>
    watches.flatMap((watch) => {
      const hook = watch[name];
      return hook === undefined ? [] : [hook];
    });
  return {
    opening: of('opening'),
    wrote: of('wrote'),
    persisted: of('persisted'),
    pruning: of('pruning'),
    reset: of('reset'),
    kept: of('kept'),
    dropping: of('dropping'),
    restored: of('restored'),
    pinned: of('pinned'),
    looked: of('looked'),
    stands: of('stands'),
    online: of('online'),
    rests: of('rests'),
    refusedRoom: of('refusedRoom'),
    foundRoom: of('foundRoom'),
    wanted: of('wanted'),
    sent: of('sent'),
    claimed: of('claimed'),
    applied: of('applied'),
    meets: of('meets'),
    applying: of('applying'),
    acknowledged: of('acknowledged'),
    refused: of('refused'),
    weakly: of('weakly'),
    ended: of('ended'),
  };
}
