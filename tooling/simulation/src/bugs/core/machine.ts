import { type Bug, bugsFor } from '../bug.ts';

/** Bugs in raising the version of the state machine, and in skipping commands at which it fails. */
export const MACHINE_BUGS: readonly Bug[] = [
  ...bugsFor(
    'packages/raft/test/machine/version-raiser.test.ts',
    /raises the version to what every member supports, once all have reported/,
    {
      'raised-before-all-know': {
        what: 'H43: A version comes into force when a majority supports it',
        file: 'packages/raft/src/machine/version-raiser.ts',
        find: '    return Math.min(...versions);',
        replace: '    return versions.sort((a, b) => b - a)[versions.length >> 1] ?? 0;',
      },
      'raised-by-who-has-not-told': {
        what: 'H43: A member that has not reported its version is not waited for',
        file: 'packages/raft/src/machine/version-raiser.ts',
        find: '(this.#reports.getCurrent(key)?.machine ?? 0);',
        replace: '(this.#reports.getCurrent(key)?.machine ?? this.#version.supported.newest);',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/checkpoints/installer.test.ts',
    /puts the checkpoint's machine version in force/,
    {
      'version-left-out': {
        what: 'H43: A checkpoint always records the first machine version',
        file: 'packages/raft/src/checkpoints/capture.ts',
        find: 'machine: { signature: machine.signature, version },',
        replace: 'machine: { signature: machine.signature, version: 1 },',
      },
      'version-stays': {
        what: 'H43: An install leaves the machine version unchanged',
        file: 'packages/raft/src/machine/applier.ts',
        find: '    this.version.installed(root?.machine.version ?? 1);\n',
        replace: '    void root;\n',
      },
    },
  ),
  ...bugsFor('packages/raft/test/machine/command-skipper.test.ts', /is refused if a voter has not reported/, {
    'skipped-by-a-majority': {
      what: 'H47: A leader skips a command when only a majority has reported that their machines failed at it',
      file: 'packages/raft/src/machine/command-skipper.ts',
      find: '    if (missing.length === 0) return null;',
      replace:
        '    if (missing.length * 2 < membersOf(this.#context.consensus.configuration).length) return null;',
    },
  }),
  ...bugsFor(
    'packages/raft/test/machine/command-skipper.test.ts',
    /is refused if a member has failed at an entry of another term/,
    {
      'failed-at-anything': {
        what: 'H47: A member whose machine has failed at another command counts as well',
        file: 'packages/raft/src/machine/command-skipper.ts',
        find: '      sameEntry(failed, command) &&\n',
        replace: '',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/machine/skips-in-log.test.ts',
    /is found in the initial log, even while more is written/,
    {
      'skips-not-looked-for': {
        what: 'H47: A restarted node applies its log without looking for skips',
        file: 'packages/raft/src/machine/skips-in-log.ts',
        find: 'readEntries(deps, Math.max(after, 1), deps.log.last.index,',
        replace: 'readEntries(deps, deps.log.last.index, deps.log.last.index,',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/machine/skips-in-log.test.ts',
    /blocks applying until it is committed or truncated/,
    {
      'skipped-before-it-is-committed': {
        what: 'H47: A command is skipped although its skip entry may still be truncated',
        file: 'packages/raft/src/machine/skips-in-log.ts',
        find: "    return found.at.index <= this.#consensus.commit ? found : 'wait';",
        replace: '    return found;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/machine/skips-in-log.test.ts',
    /stops a node that has applied the command, but not one that skipped it or started after it/,
    {
      'goes-on-after-a-skip': {
        what: 'H47: A node that has applied a skipped command continues after the skip',
        file: 'packages/raft/src/machine/skips-in-log.ts',
        find: '    if (!isApplied || this.#consensus.termAt(index) !== term) return;',
        replace: '    if (!isApplied || this.#consensus.termAt(index) !== term || index > 0) return;',
      },
    },
  ),
];
