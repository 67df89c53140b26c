import type { Mutant } from '@smalti/simulation/plant';

const MAP = 'packages/machine/src/machine-map.ts';
const MACHINE = 'packages/machine/src/handler-machine.ts';

/** Bugs in `defineMachine` that `runBank` must find. */
export const MUTANTS: readonly Mutant[] = [
  {
    id: 'cached-values',
    of: 'determinism',
    what: 'Reads share one decoded object, so a handler that changes it changes later reads.',
    file: MAP,
    find: '  return valueCodec.decode(bytesOf(stored));\n}',
    replace:
      '  if (!cache.has(stored)) cache.set(stored, valueCodec.decode(bytesOf(stored)));\n  return cache.get(stored);\n}\nconst cache = new Map();',
  },
  {
    id: 'utf-16-keys',
    of: 'determinism',
    what: 'Keys are stored as UTF-16 code units instead of bytes.',
    file: MAP,
    find: 'return this.#prefix + encodeText(key);',
    replace: 'return this.#prefix + key;',
  },
  {
    id: 'delete-not-undone',
    of: 'rollback',
    what: 'A rollback does not restore a deleted key.',
    file: MAP,
    find: 'this.#undo.push([key, previous]);',
    replace: 'if (value !== undefined) this.#undo.push([key, previous]);',
  },
  {
    id: 'no-rollback',
    of: 'rollback',
    what: 'A rejected command keeps its writes.',
    file: MACHINE,
    find: '      scope.rollBack();\n',
    replace: '',
  },
  {
    id: 'swallowed-rejection',
    of: 'rollback',
    what: 'A handler that catches its rejection commits.',
    file: MACHINE,
    find: 'if (rejection !== null) throw rejection;',
    replace: '',
  },
  {
    id: 'newest-handler',
    of: 'rolling upgrades',
    what: 'New code runs its newest handler before that version is in force.',
    file: MACHINE,
    find: "this.#handlerOf('command', name, version)",
    replace: "this.#handlerOf('command', name, this.version)",
  },
  {
    id: 'since-ignored',
    of: 'rolling upgrades',
    what: 'An early call of a new command is not rejected.',
    file: MACHINE,
    find: 'if (since > version) throw',
    replace: 'if (false) throw',
  },
  {
    id: 'installed-without-clone',
    of: 'snapshots',
    what: 'The machine keeps the snapshot that the runtime then releases.',
    file: MACHINE,
    find: 'this.#store = snapshot.clone();',
    replace: 'this.#store = snapshot;',
  },
  {
    id: 'snapshot-without-clone',
    of: 'snapshots',
    what: 'A snapshot shares the live tree.',
    file: 'packages/machine/src/store.ts',
    find: 'new Store(this.#tree.clone(), this.#bytes)',
    replace: 'new Store(this.#tree, this.#bytes)',
  },
];
