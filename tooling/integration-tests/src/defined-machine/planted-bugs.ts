import { type Bug, bugsFor } from '@smalti/simulation/bug';

const runBankSeed = async (seed: number) => void (await (await import('./run.ts')).runBank(seed));

/** Bugs in `defineMachine` that `runBank` must find. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(runBankSeed, /and the model|timed out after/, {
    'cached-values': {
      what: 'Reads share one decoded object, so a handler that changes it changes later reads',
      file: 'packages/machine/src/values/value-codec.ts',
      find: '  return new ValueReader(borrowBytes(stored), true, stored).wholeValue(MAX_VALUE_DEPTH, true);\n}',
      replace: `  if (!cache.has(stored)) cache.set(stored, valueCodec.decode(borrowBytes(stored)));
  return cache.get(stored);
}
const cache = new Map();`,
    },
    'utf-16-keys': {
      what: 'Keys are stored as UTF-16 code units instead of bytes',
      marks: { 'encoded-key': 'key' },
    },
    'delete-not-undone': {
      what: 'A rollback does not restore a deleted key',
      marks: { 'records-undo': 'value === undefined || this.#undoLog.push([key, previous])' },
    },
    'no-rollback': { what: 'A rejected command keeps its writes', marks: { 'rolls-back': 'undefined' } },
    'swallowed-rejection': {
      what: 'A handler that catches its rejection commits',
      marks: { 'caught-rejection': 'null' },
    },
    'newest-handler': {
      what: 'New code runs its newest handler before that version is in force',
      marks: { 'handler-version': 'this.version' },
    },
    'since-ignored': {
      what: 'An early call of a new command is not rejected',
      marks: { 'command-since': '0' },
    },
    'installed-without-clone': {
      what: 'The machine keeps the snapshot that the runtime then releases',
      marks: { 'installed-store': 'snapshot' },
    },
    'snapshot-without-clone': {
      what: 'A snapshot shares the live tree',
      marks: { 'cloned-tree': 'this.#tree' },
      symptom: /changed an earlier snapshot/,
    },
  }),
];
