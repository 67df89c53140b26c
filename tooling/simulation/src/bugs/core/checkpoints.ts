import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in the contents, agreement and use of checkpoints. */
export const CHECKPOINT_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^one marker is open at a time:/, {
    'two-markers-open': {
      what: 'H26: A marker is written while another one is open',
      seed: 4,
      file: 'packages/raft/src/checkpoints/agreement.ts',
      find: '    return openMarker === null ? this.#proposeMarkerIfDue(now) : this.#decideOutcome(openMarker, term, now);',
      replace:
        '    return openMarker === null || this.#checkpointsInLog().entries > 40 ? this.#proposeMarkerIfDue(now) : this.#decideOutcome(openMarker, term, now);',
    },
  }),
  ...bugsFor(simulate, /^every replica applies the same commands:/, {
    'sessions-left-out': {
      what: 'H7: A checkpoint has no client sessions',
      seed: 4,
      file: 'packages/raft/src/checkpoints/capture.ts',
      find: '  const sessions = deps.sessions.capture();',
      replace: '  const sessions = new (deps.sessions.constructor as new () => SessionTable)().capture();',
    },
    'state-stays': {
      what: 'H39: An install replaces everything but the state of the machine',
      seed: 4,
      file: 'packages/raft/src/machine/applier.ts',
      find: '      installChecked(machine,',
      replace:
        '      if (this.#lastApplied.index > 0) state.machine.release();\n      else installChecked(machine,',
    },
  }),
  ...bugsFor(simulate, /^a majority has reported each agreed root:/, {
    'agreed-by-a-few': {
      what: 'H40: A root that two nodes have reported is agreed',
      seed: 4,
      file: 'packages/raft/src/checkpoints/agreement.ts',
      find: "    if (hasQuorum(configuration, (key) => reports.get(key) === root)) return { type: 'agreed', root };",
      replace:
        "    if ([...reports.values()].filter((other) => other === root).length > 1) return { type: 'agreed', root };",
    },
  }),
  ...bugsFor(simulate, /^only entries that a checkpoint covers are pruned:/, {
    'installed-before-it-is-kept': {
      what: 'H39: The log begins at a checkpoint before that is known to be on the disk',
      seed: 4,
      file: 'packages/raft/src/checkpoints/installer.ts',
      find: '      yield* call<void>((done) => store.commit(manifest, done, onRead));\n',
      replace: '      store.commit(manifest, () => {});\n',
    },
  }),
  ...bugsFor(simulate, /^a reset keeps what follows:/, {
    'reset-drops-the-tail': {
      what: 'H36: Resetting the log to a checkpoint drops the entries after it',
      seed: 4,
      file: 'packages/core/src/building-blocks/storage/log-index.ts',
      find: 'const isHere = cursor.index >= this.base.index',
      replace: 'const isHere = cursor.index < 0',
    },
  }),
  ...bugsFor(simulate, /^a state equals the result of replay:/, {
    'sessions-stay': {
      what: 'H7: An install leaves the client sessions unchanged',
      seed: 4,
      file: 'packages/raft/src/machine/applier.ts',
      find: '    this.#sessions = sessions;\n    this.version',
      replace: '    if (this.#lastApplied.index === 0) this.#sessions = sessions;\n    this.version',
    },
  }),
  ...bugsFor(simulate, /^checkpoints at one index are equal:/, {
    'loaded-spans-are-shifted': {
      what: 'The base that a load records places each span one item too late',
      seed: 14,
      marks: { 'loaded-position': '1 + this.#spannedItems' },
    },
    'base-of-another-load': {
      what: 'The base that a load records has the tree of the checkpoint that was loaded before',
      seed: 8,
      marks: {
        'loaded-tree': '[Reflect.get(BaseRecorder, "top") ?? top, Reflect.set(BaseRecorder, "top", top)][0]',
      },
    },
  }),
];
