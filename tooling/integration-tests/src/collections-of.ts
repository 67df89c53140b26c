import type { Collections, KvCommand, KvMachine, KvQuery, KvResult } from '@smalti/collections';
import { silentLogger } from '@smalti/core';
import { openCollections } from 'smalti';
import type { Member } from './sim-cluster.ts';

/** Returns the typed collection API of a member, as an application would use them. */
export function collectionsOf({
  group,
  machine,
  sim,
}: Pick<Member<KvCommand, KvQuery, KvResult, KvMachine>, 'group' | 'machine' | 'sim'>): Collections {
  return openCollections(group, machine, { ...sim.ports, logger: silentLogger });
}
