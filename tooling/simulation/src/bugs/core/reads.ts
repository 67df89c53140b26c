import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in readiness, in linearizable reads, and in the reported age of reads. */
export const READ_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^a ready node reports that it is ready:/, {
    'ready-without-a-leader': {
      what: 'H34: A node that has lost its leader still reports ready',
      seed: 4,
      file: 'packages/raft/src/status/node-state.ts',
      find: '    if (leader === null) this.setOnline(false);\n',
      replace: '',
    },
  }),
  ...bugsFor(simulate, /^a node that comes online has all committed entries:/, {
    'online-before-own-commit': {
      what: 'Raft §8: A node is online before its leader knows the commit index',
      seed: 17,
      file: 'packages/raft/src/status/node-state.ts',
      find: ' && term >= this.#leader.term',
      replace: '',
    },
  }),
  ...bugsFor(simulate, /^liveness:/, {
    'given-up-reads-wait-on': {
      what: 'H20: A read that was not confirmed in time counts as pending forever',
      seed: 4,
      file: 'packages/raft/src/calls/reads.ts',
      find: '    this.#pending.delete(read);\n',
      replace: '    if (read.confirmed) this.#pending.delete(read);\n',
    },
  }),
  ...bugsFor(simulate, /^an answer is no older than its reported age:/, {
    'read-before-apply': {
      what: 'H9: A read is answered before its read index is applied',
      seed: 4,
      file: 'packages/raft/src/calls/reads.ts',
      find: '    if (index <= this.#context.applied().index) this.#confirm(reads);\n    else this.#awaitingApply.push({ index, reads });',
      replace:
        '    if (index >= 0) this.#confirm(reads);\n    else this.#awaitingApply.push({ index, reads });',
    },
    'age-from-the-answer': {
      what: 'H34: A follower counts the age of its state from the reply, not from its request',
      seed: 3,
      file: 'packages/raft/src/engine/reads/reads.ts',
      find: '  recordStalenessBound(core, asked, message.index);\n',
      replace: '  recordStalenessBound(core, core.now, message.index);\n',
    },
  }),
];
