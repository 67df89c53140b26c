import type { Mutant } from './mutant.ts';

/** Planted bugs in skipping commands that some node may already have applied. */
export const skips: readonly Mutant[] = [
  {
    id: 'skipped-by-a-majority',
    of: 'H47',
    what: 'A leader skips a command when only a majority has reported that their machines failed at it',
    file: 'packages/raft/src/machine/command-skipper.ts',
    find: '    if (missing.length === 0) return null;',
    replace:
      '    if (missing.length * 2 < membersOf(this.#context.consensus.configuration).length) return null;',
  },
  {
    id: 'failed-at-anything',
    of: 'H47',
    what: 'A member whose machine has failed at another command counts as well',
    file: 'packages/raft/src/machine/command-skipper.ts',
    find: '      sameEntry(failed, command) &&\n',
    replace: '',
  },
  {
    id: 'skips-not-looked-for',
    of: 'H47',
    what: 'A restarted node applies its log without looking for skips',
    file: 'packages/raft/src/machine/skips-in-log.ts',
    find: '    this.#read(deps, Math.max(after, 1), deps.log.last.index, done);',
    replace: '    this.#read(deps, deps.log.last.index + 0 * after, deps.log.last.index, done);',
  },
  {
    id: 'skipped-before-it-is-committed',
    of: 'H47',
    what: 'A command is skipped although its skip entry may still be truncated',
    file: 'packages/raft/src/machine/skips-in-log.ts',
    find: "    return found.at.index <= this.#consensus.commit ? found : 'wait';",
    replace: '    return found;',
  },
  {
    id: 'goes-on-after-a-skip',
    of: 'H47',
    what: 'A node that has applied a skipped command continues after the skip',
    file: 'packages/raft/src/machine/skips-in-log.ts',
    find: '    if (!isApplied || this.#consensus.termAt(index) !== term) return;',
    replace: '    if (!isApplied || this.#consensus.termAt(index) !== term || index > 0) return;',
  },
];
