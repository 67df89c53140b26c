import type { Mutant } from './mutant.ts';

const FOUNDING = 'packages/raft/src/founding/founding.ts';

const LISTENING = {
  file: 'packages/raft/src/founding/birth.ts',
  find: '    if (leftMs <= 0) {',
  replace: '    if (leftMs <= listenMs) {',
} as const;

/** Planted bugs in bootstrap, and in preventing a second bootstrap. */
export const founding: readonly Mutant[] = [
  {
    id: 'everybody-founds',
    of: 'H5',
    what: 'Of several that may found the cluster, nobody looks who has the lowest id',
    file: FOUNDING,
    find: '  if (first === mine) return',
    replace: '  if (able.includes(mine)) return',
  },
  {
    id: 'founds-beside-a-member',
    of: 'H5',
    what: 'Who alone was told to found a cluster does so, though somebody that it has met belongs to one',
    file: FOUNDING,
    find: 'peer.cluster !== null)?.peer;',
    replace: 'peer.cluster === peer.id)?.peer;',
    also: [
      {
        file: LISTENING.file,
        find: '    if (this.#writing) return;\n    let born',
        replace:
          '    const { bootstrap } = this.#options;\n    if (this.#writing || (bootstrap && !this.#parts.met().some(({ peer }) => peer.bootstrapping))) return;\n    let born',
      },
    ],
  },
  {
    id: 'founds-without-listening',
    of: 'H5',
    what: 'A node that names nobody else founds a cluster at once, wherever its directory is empty',
    ...LISTENING,
  },
];
