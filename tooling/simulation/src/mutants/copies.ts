import type { Mutant } from './mutant.ts';

/** Planted bugs in detecting a data directory that is in use twice. */
export const copies: readonly Mutant[] = [
  {
    id: 'directory-not-locked',
    of: 'H35',
    what: 'A store opens a directory without taking its lock',
    file: 'packages/core/src/steps/open-store.ts',
    find: '    return yield* lock(disk, LOCK_FILE);',
    replace: "    return { release: (done) => disk.list('', () => done(null)) };",
  },
  {
    id: 'goes-on-with-a-copy',
    of: 'H35',
    what: 'A node continues although a peer has reported that its directory is a copy of one in use',
    file: 'packages/raft/src/group/arrivals.ts',
    find: "    if (reason.code === 'ALREADY_BONDED' && bonds.get(key) === undefined)",
    replace: "    if (reason.code === 'ALREADY_BONDED' && bonds.get(key) === null)",
  },
  {
    id: 'copy-is-never-told',
    of: 'H35',
    what: 'A node with a copy of a directory in use is refused only in handshakes, which it cannot authenticate',
    file: 'packages/core/src/transport/bonding/bond-table.ts',
    find: 'this.#doubles.get(bond)?.get(peer.boot)?.() !== true',
    replace: 'this.#doubles.get(bond)?.get(peer.boot)?.() !== null',
  },
];
