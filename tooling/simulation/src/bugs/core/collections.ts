import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in the replication and checkpointing of collections. */
export const COLLECTION_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^checkpoints at one index are equal:/, {
    'captured-trees-written': {
      what: 'The tree of a collection is modified in place while a checkpoint of it is being written',
      seed: 89,
      file: 'packages/keyspace/src/storage/entries/open-collection.ts',
      find: '    if (this.#entries instanceof Tree) this.#entries = this.#entries.of(this.#generation);\n',
      replace: '',
    },
    'captured-strings-written': {
      what: 'Strings are modified in place while a checkpoint of them is being written',
      seed: 25,
      file: 'packages/keyspace/src/storage/packed/packed-map.ts',
      find: '    if (this.#sharers.count === 1) block.own();\n',
      replace: '    if (this.#sharers.count <= 2) block.own();\n',
    },
    'places-of-their-own': {
      what: 'The position of an element inserted into a list differs between replicas',
      seed: 8,
      file: 'packages/keyspace/src/types/lists/places.ts',
      find: '      list.set(encodePlace(before + (at + 1) * step), value);\n    });\n  } else if',
      replace:
        '      list.set(encodePlace(before + (at + 1) * step - (step > 1 && (globalThis.inserts = (globalThis.inserts ?? 0) + 1) % 2 === 0 ? 1 : 0)), value);\n    });\n  } else if',
    },
    'revisions-begin-anew': {
      what: 'A collection that was loaded from a checkpoint loses the index of its last write',
      seed: 3,
      file: 'packages/keyspace/src/storage/items/collection-loader.ts',
      find: '      revision,\n',
      replace: '      revision: 0,\n',
    },
  }),
  ...bugsFor(simulate, /^collections match the log:/, {
    'expiry-left-out': {
      what: 'A checkpoint omits the expiry of a field',
      seed: 41,
      file: 'packages/keyspace/src/storage/items/value.ts',
      find: '  const at = expiryOf(item);\n',
      replace: '  const at = expiryOf(textOf(item));\n',
    },
    'stream-id-from-local-clock': {
      what: 'Each replica takes the ID of a new stream entry from its own clock',
      seed: 3,
      file: 'packages/keyspace/src/types/streams/operations.ts',
      find: 'addEntry(stream, command, calendarTime(database))',
      replace: 'addEntry(stream, command, Date.now())',
    },
    'stream-entry-delivered-twice': {
      what: 'A consumer group gets its last delivered entry again',
      seed: 8,
      file: 'packages/keyspace/src/types/streams/delivery.ts',
      find: 'stream.entryRanks(cursor.lastId + 1n)',
      replace: 'stream.entryRanks(cursor.lastId)',
    },
  }),
  ...bugsFor(simulate, /^no machine fails:.* after installSnapshot, \S+ has \d+ items/, {
    'pending-entries-not-loaded': {
      what: 'The pending entries of a stream are dropped when a checkpoint is loaded',
      seed: 8,
      file: 'packages/keyspace/src/storage/items/collection-loader.ts',
      find: '        open.append(member, ',
      replace: "        if (type !== 'stream' || member[0] !== 'p') open.append(member, ",
    },
    'other-databases-not-installed': {
      what: 'Installing a checkpoint leaves the databases other than 0 empty',
      seed: 3,
      file: 'packages/keyspace/src/machine/databases.ts',
      find: 'others.get(db) ?? emptyState()',
      replace: 'emptyState()',
    },
  }),
  ...bugsFor(simulate, /^every replica applies the same commands:/, {
    'zeros-made-one': {
      what: 'A score of -0 becomes 0 when it is loaded from a checkpoint',
      seed: 19,
      file: 'packages/keyspace/src/storage/data-types.ts',
      find: '    return text;\n',
      replace:
        "    return /score/.test(problem) && decodeScore(text) === 0 ? '\\0'.repeat(8) + text.slice(8) : text;\n",
    },
    'chance-of-their-own': {
      what: 'Each replica picks random members with its own randomness',
      seed: 3,
      file: 'packages/keyspace/src/operation/reads/command-random.ts',
      find: '    let bits = (this.#seed + ',
      replace: '    let bits = ((globalThis.draws = (globalThis.draws ?? 0) + 1) * 7919 + ',
    },
  }),
];
