import type { Mutant } from './mutant.ts';

/** Bugs in adding and removing sync strategies on a running group. */
export const strategies: readonly Mutant[] = [
  {
    id: 'named-by-ignored',
    of: 'a changed configuration keeps its group',
    what: 'The group id is derived from the current strategies although `namedBy` is given',
    file: 'packages/raft/src/api/join-options.ts',
    find: '(namedBy ?? sync).map(',
    replace: 'sync.map(',
  },
  {
    id: 'strategy-signature-ignored',
    of: 'a session uses only peers that serve its strategy',
    what: 'Two strategies with one name and different signatures exchange messages',
    file: 'packages/raft/src/catch-up/peer-versions.ts',
    find: ': signature === own.signature;',
    replace: ': true;',
  },
];
