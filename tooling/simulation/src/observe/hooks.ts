import type { Checker } from './checker.ts';

type Hook = Exclude<keyof Checker, 'name'>;

/** The callbacks of each hook, in the order of the checkers. */
export type Hooks = { readonly [Name in Hook]: readonly NonNullable<Checker[Name]>[] };

/**
 * Collects the callbacks once per run, because most checkers implement few hooks and some hooks fire on every
 * event.
 */
export function collectHooks(checkers: readonly Checker[]): Hooks {
  const of = <Name extends Hook>(name: Name): readonly NonNullable<Checker[Name]>[] =>
    checkers.flatMap((checker) => {
      const hook = checker[name];
      return hook === undefined ? [] : [hook];
    });
  return {
    opening: of('opening'),
    wrote: of('wrote'),
    persisted: of('persisted'),
    pruning: of('pruning'),
    reset: of('reset'),
    checkpointStored: of('checkpointStored'),
    dropping: of('dropping'),
    restored: of('restored'),
    pinned: of('pinned'),
    chunksPolled: of('chunksPolled'),
    statusPolled: of('statusPolled'),
    loading: of('loading'),
    joinSettled: of('joinSettled'),
    answered: of('answered'),
    online: of('online'),
    runEnded: of('runEnded'),
    outOfSpace: of('outOfSpace'),
    spaceFreed: of('spaceFreed'),
    addRequested: of('addRequested'),
    sent: of('sent'),
    commitSeen: of('commitSeen'),
    applied: of('applied'),
    poisonReached: of('poisonReached'),
    applying: of('applying'),
    acknowledged: of('acknowledged'),
    refused: of('refused'),
    staleRead: of('staleRead'),
    ended: of('ended'),
  };
}
