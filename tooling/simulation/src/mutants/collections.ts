import type { Mutant } from './mutant.ts';

const LOADER = 'packages/keyspace/src/storage/items/collection-loader.ts';
const SAFETY = 'Raft §5.4.3';

/** Planted bugs in the replication and checkpointing of collections. */
export const collections: readonly Mutant[] = [
  {
    id: 'captured-trees-written',
    of: 'H16',
    what: 'The tree of a collection is modified in place while a checkpoint of it is being written',
    file: 'packages/keyspace/src/storage/entries/open-collection.ts',
    find: '    if (this.#entries instanceof Tree) this.#entries = this.#entries.of(this.#generation);\n',
    replace: '',
  },
  {
    id: 'captured-strings-written',
    of: 'H16',
    what: 'Strings are modified in place while a checkpoint of them is being written',
    file: 'packages/keyspace/src/storage/packed/packed-map.ts',
    find: '    if (this.#sharers.count === 1) block.own();\n',
    replace: '    if (this.#sharers.count <= 2) block.own();\n',
  },
  {
    id: 'expiry-left-out',
    of: SAFETY,
    what: 'A checkpoint omits the expiry of a field',
    file: 'packages/keyspace/src/storage/items/value.ts',
    find: '  const at = expiryOf(item);\n',
    replace: '  const at = expiryOf(textOf(item));\n',
  },
  {
    id: 'places-of-their-own',
    of: SAFETY,
    what: 'The position of an element inserted into a list differs between replicas',
    file: 'packages/keyspace/src/types/lists/places.ts',
    find: '      list.set(memberOf(before + (at + 1) * step), value);\n    });\n  } else if',
    replace:
      '      list.set(memberOf(before + (at + 1) * step - (step > 1 && Math.random() < 0.5 ? 1 : 0)), value);\n    });\n  } else if',
  },
  {
    id: 'zeros-made-one',
    of: SAFETY,
    what: 'A score of -0 becomes 0 when it is loaded from a checkpoint',
    file: 'packages/keyspace/src/storage/data-types.ts',
    find: '    return text;\n',
    replace:
      "    return /score/.test(problem) && scoreOf(text) === 0 ? '\\0'.repeat(8) + text.slice(8) : text;\n",
  },
  {
    id: 'revisions-begin-anew',
    of: SAFETY,
    what: 'A collection that was loaded from a checkpoint loses the index of its last write',
    file: LOADER,
    find: '    return { type, revision, at,',
    replace: '    return { type, revision: 0, at,',
  },
  {
    id: 'stream-id-from-local-clock',
    of: SAFETY,
    what: 'Each replica takes the ID of a new stream entry from its own clock',
    file: 'packages/keyspace/src/types/streams/operations.ts',
    find: 'addEntry(stream, command, calendarTime(database))',
    replace: 'addEntry(stream, command, Date.now())',
  },
  {
    id: 'stream-entry-delivered-twice',
    of: SAFETY,
    what: 'A consumer group gets its last delivered entry again',
    file: 'packages/keyspace/src/types/streams/delivery.ts',
    find: 'stream.entryRanks(cursor.lastId + 1n)',
    replace: 'stream.entryRanks(cursor.lastId)',
  },
  {
    id: 'empty-stream-dropped',
    of: SAFETY,
    what: 'A stream that is trimmed to nothing loses its groups and its last ID',
    file: 'packages/keyspace/src/types/streams/operations.ts',
    find: '      stream.remove([ranks]);\n',
    replace:
      '      stream.remove([lengthOf(ranks) === stream.length ? { start: 0, end: stream.size } : ranks]);\n',
  },
  {
    id: 'stream-trimmed-by-replica',
    of: SAFETY,
    what: 'Approximate trimming removes different entries on each replica',
    file: 'packages/keyspace/src/types/streams/operations.ts',
    find: 'most - (most % unit)',
    replace: 'most - (most % (1 + ((globalThis.trims = (globalThis.trims ?? 0) + 1) % unit)))',
  },
  {
    id: 'pending-entries-not-loaded',
    of: SAFETY,
    what: 'The pending entries of a stream are dropped when a checkpoint is loaded',
    file: LOADER,
    find: '      current.open.set(member, ',
    replace: "      if (current.type !== 'stream' || member[0] !== 'p') current.open.set(member, ",
  },
  {
    id: 'other-databases-not-installed',
    of: SAFETY,
    what: 'Installing a checkpoint leaves the databases other than 0 empty',
    file: 'packages/keyspace/src/machine/databases.ts',
    find: 'others.get(db) ?? emptyState()',
    replace: 'emptyState()',
  },
  {
    id: 'chance-of-their-own',
    of: SAFETY,
    what: 'Each replica picks random members with its own randomness',
    file: 'packages/keyspace/src/operation/reads/draw.ts',
    find: '    let bits = (this.#seed + ',
    replace: '    let bits = (Math.random() * 2 ** 32 + ',
  },
];
