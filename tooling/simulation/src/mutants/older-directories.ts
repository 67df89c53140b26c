import type { Mutant } from './mutant.ts';

/** Planted bugs in detecting data directories that were rolled back to older copies. */
export const olderDirectories: readonly Mutant[] = [
  {
    id: 'marks-compared-by-number',
    of: 'H48',
    what: 'A directory that lacks a mark which a peer remembers is treated as intact',
    file: 'packages/raft/src/marks/directory-marks.ts',
    find: '    return !own.some((mark) => mark.number === number && mark.nonce === nonce);',
    replace: '    return !own.some((mark) => mark.number <= number);',
  },
  {
    id: 'votes-without-its-past',
    of: 'H48',
    what: 'A node whose directory was rolled back votes as if it had lost nothing',
    file: 'packages/raft/src/engine/distrust.ts',
    find: '    core.doubt = true;',
    replace: '    core.doubt = false;',
  },
];
