// A node with a small heap, whose handlers would fill that heap. It prints the outcomes.
import { silentLogger } from '@smalti/core';
import { defineService, mapOf, openSmalti } from '../src/index.ts';

function allocateEndlessly(): never {
  for (const blocks: number[][] = []; ;) blocks.push(new Array<number>(10_000).fill(0));
}

const machine = defineService({
  name: 'example.com/documents',
  state: { documents: mapOf<string>() },
  commands: {
    add: ({ documents }) => void documents.set(`d${documents.size}`, 'x'.repeat(100_000)),
    allocate({ documents }) {
      documents.clear();
      allocateEndlessly();
    },
  },
  queries: {
    allocate: allocateEndlessly,
    watched: allocateEndlessly,
    keepRows: ({ documents }) => Array.from({ length: 100 }, () => [...documents.values()]).length,
    scanRows: ({ documents }) =>
      Array.from({ length: 100 }, () => [...documents.values()].length).reduce((sum, each) => sum + each),
  },
});
const timing = { electionMinMs: 60_000 };
const node = await openSmalti({ machine, inMemory: true, http: '127.0.0.1:0', logger: silentLogger, timing });
const patient = { timeoutMs: 100_000 };
const print = (call: Promise<unknown>) =>
  call.then(console.log, ({ message }: Error) => console.log(message));

// This is the first run of a handler in the process.
await print(node.queries.allocate(undefined, patient));
for (let i = 0; i < 20; i++) await node.commands.add(undefined, patient);
await print(node.queries.keepRows(undefined, patient));
await print(node.commands.allocate(undefined, patient));
await print(Array.fromAsync(node.live.watched()));
await print(node.queries.scanRows(undefined, patient));
await node.close();
