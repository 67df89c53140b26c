/** The operations of the scale benchmark. Smalti and SQLite run the same handlers on the same inputs. */
import { type Document, type Documents, ownerName, type RandomBelow } from './documents.ts';

/** The methods of a `MachineMap` that the handlers use. */
export interface Table<V> {
  get(key: string): V | undefined;
  set(key: string, value: V): void;
  delete(key: string): void;
  entries(range: { readonly from?: string; readonly prefix?: string }): Iterable<[string, V]>;
}

export interface Tables {
  readonly documents: Table<Document>;
  readonly byOwner: Table<number>;
  readonly jobs: Table<string>;
}

export type Input = readonly [key: string, body?: string, owner?: string];

interface Operation {
  readonly writes: boolean;
  generate(documents: Documents, random: RandomBelow): Input;
  run(tables: Tables, input: Input): void;
}

export const HOT_DOCUMENTS = 1_000;
export const RANGE_DOCUMENTS = 50;

let jobCount = 0;

const generateId: Operation['generate'] = (documents, random) => [documents.id(random(documents.count))];

const generateJob: Operation['generate'] = (documents, random) => [
  String(jobCount++).padStart(16, '0'),
  documents.body(random()),
];

function requireDocument({ documents }: Tables, [id]: Input): void {
  if (documents.get(id)?.body === undefined) throw new Error(`document ${id} not found`);
}

function updateAmong(maxDocuments: number): Operation {
  return {
    writes: true,
    generate: (documents, random) => [
      documents.id(random(Math.min(maxDocuments, documents.count))),
      documents.body(random()),
    ],
    run: ({ documents }, [id, body = '']) =>
      documents.set(id, { owner: documents.get(id)?.owner ?? '', body }),
  };
}

export const OPERATIONS = {
  get: { writes: false, generate: generateId, run: requireDocument },
  range: {
    writes: false,
    generate: generateId,
    run({ documents }, [from]) {
      let count = 0;
      for (const _ of documents.entries({ from })) if (++count === RANGE_DOCUMENTS) break;
    },
  },
  lookup: {
    writes: false,
    generate: ({ ownerCount }, random) => [`${ownerName(random(ownerCount))}/`],
    run(tables, [prefix]) {
      for (const [key] of tables.byOwner.entries({ prefix }))
        requireDocument(tables, [key.slice(prefix.length)]);
    },
  },
  update: updateAmong(Number.POSITIVE_INFINITY),
  updateHot: updateAmong(HOT_DOCUMENTS),
  insert: {
    writes: true,
    generate: (documents, random) => [
      documents.id(random(documents.count), 1 + random()),
      documents.body(random()),
      ownerName(random(documents.ownerCount)),
    ],
    run({ documents, byOwner }, [id, body = '', owner = '']) {
      documents.set(id, { owner, body });
      byOwner.set(`${owner}/${id}`, 1);
    },
  },
  remove: {
    writes: true,
    generate: generateId,
    run({ documents, byOwner }, [id]) {
      const owner = documents.get(id)?.owner;
      documents.delete(id);
      if (owner) byOwner.delete(`${owner}/${id}`);
    },
  },
  addJob: { writes: true, generate: generateJob, run: ({ jobs }, [key, body = '']) => jobs.set(key, body) },
  replaceOldestJob: {
    writes: true,
    generate: generateJob,
    run({ jobs }, [key, body = '']) {
      jobs.set(key, body);
      const [oldest] = jobs.entries({});
      if (oldest !== undefined) jobs.delete(oldest[0]);
    },
  },
} satisfies Record<string, Operation>;

export type OperationName = keyof typeof OPERATIONS;

/** The operations of one command, query or transaction. */
export type Call = readonly [operation: OperationName, inputs: readonly Input[]];

export function runCall(tables: Tables, [operation, inputs]: Call): void {
  for (const input of inputs) OPERATIONS[operation].run(tables, input);
}
