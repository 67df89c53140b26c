import type { Mutant } from '@smalti/seeds/plant';

const LEASES = 'packages/keyspace/src/system/leases.ts';
const WAITERS = 'packages/keyspace/src/system/waiters.ts';

/** Bugs of locks, each of which the rounds have to find. */
export const LOCK_MUTANTS: readonly Mutant[] = [
  {
    id: 'counts-from-the-answer',
    of: 'locks',
    what: 'A holder counts the whole time from when it was told that it has the lock',
    file: 'packages/collections/src/locks/claim.ts',
    find: '    return { result: checked(result, this.terms.where), until };',
    replace:
      '    return { result: checked(result, this.terms.where), until: this.client.clock.now() + this.terms.ttlMs + 0 * until };',
  },
  {
    id: 'tokens-begin-anew',
    of: 'locks',
    what: 'Tokens count the holders that a lock has had since it was free',
    file: LEASES,
    find: 'tokenText(newToken(system))',
    replace: 'tokenText(holders.size + 1 + 0 * newToken(system))',
  },
  {
    id: 'one-too-many',
    of: 'locks',
    what: 'Whoever comes when the last permit is taken gets another one',
    file: LEASES,
    find: 'holders.size >= permits',
    replace: 'holders.size > permits',
    also: [{ file: WAITERS, find: '?? 0) < permits', replace: '?? 0) <= permits' }],
  },
  {
    id: 'renews-what-was-lost',
    of: 'locks',
    what: 'Who renews a lock too late gets it again, and does not hear of its new token',
    file: LEASES,
    find: "    if (held === undefined && when === 'held') return NONE;\n",
    replace: '',
  },
];
