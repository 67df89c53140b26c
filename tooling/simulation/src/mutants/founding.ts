import type { Mutant } from './mutant.ts';

const FOUNDING = 'packages/raft/src/founding/founding.ts';

const LISTENING = {
  file: 'packages/raft/src/founding/bootstrap.ts',
  find: '    if (leftMs <= 0) {',
  replace: '    if (leftMs <= listenMs) {',
} as const;

/** Planted bugs in bootstrap, and in preventing a second bootstrap. */
export const founding: readonly Mutant[] = [
  {
    id: 'everybody-founds',
    of: 'H5',
    what: 'Nodes that may bootstrap do not check which has the lowest id',
    file: FOUNDING,
    find: '  if (first === mine) return',
    replace: '  if (able.includes(mine)) return',
  },
  {
    id: 'founds-beside-a-member',
    of: 'H5',
    what: 'The only node with the bootstrap option bootstraps although a connected peer belongs to a cluster',
    file: FOUNDING,
    find: 'peer.cluster !== null)?.peer;',
    replace: 'peer.cluster === peer.id)?.peer;',
    also: [
      {
        file: LISTENING.file,
        find: '    if (this.#writing) return;\n    let genesisEntry',
        replace:
          '    const { bootstrap } = this.#options;\n    if (this.#writing || (bootstrap && !this.#deps.met().some(({ peer }) => peer.bootstrapping))) return;\n    let genesisEntry',
      },
    ],
  },
  {
    id: 'founds-without-listening',
    of: 'H5',
    what: 'A node without peers bootstraps immediately whenever its directory is empty',
    ...LISTENING,
  },
];
