import type { Mutant } from './mutant.ts';

/** Planted bugs in upgrades: which state machine version is active at which log index. */
export const versions: readonly Mutant[] = [
  {
    id: 'raised-before-all-know',
    of: 'H43',
    what: 'A version comes into force when a majority supports it',
    file: 'packages/raft/src/machine/version-raiser.ts',
    find: '    return Math.min(...versions);',
    replace: '    return versions.sort((a, b) => b - a)[versions.length >> 1] ?? 0;',
  },
  {
    id: 'raised-by-who-has-not-told',
    of: 'H43',
    what: 'A member that has not reported its version is not waited for',
    file: 'packages/raft/src/machine/version-raiser.ts',
    find: '(this.#reports.present(key)?.machine ?? 0);',
    replace: '(this.#reports.present(key)?.machine ?? this.#version.known.newest);',
  },
  {
    id: 'version-left-out',
    of: 'H43',
    what: 'A checkpoint always records the first machine version',
    file: 'packages/raft/src/checkpoints/capture.ts',
    find: 'machine: { signature: machine.signature, version },',
    replace: 'machine: { signature: machine.signature, version: 1 },',
  },
  {
    id: 'version-stays',
    of: 'H43',
    what: 'An install leaves the machine version unchanged',
    file: 'packages/raft/src/machine/applier.ts',
    find: '    this.version.installed(root.machine.version);\n',
    replace: '    void root;\n',
  },
];
