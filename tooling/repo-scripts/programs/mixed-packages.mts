// biome-ignore-all lint/correctness/noUndeclaredDependencies: the program runs in a project in which the packages are installed
/** Combines the bundle with separate packages, which have their own copy of `core`. The program must compile, and print `works`. */
import assert from 'node:assert/strict';
import { RejectCommand, SmaltiError, silentLogger } from '@smalti/core';
import { KvMachine } from '@smalti/keyspace';
import { logReplay } from '@smalti/log-replay';
import * as separate from '@smalti/machine';
import { nodePlatform } from '@smalti/platform-node';
import { composeNode } from '@smalti/raft';
import { openSqlite } from '@smalti/storage-sqlite';
import { openWal } from '@smalti/storage-wal';
import { wsTransport } from '@smalti/transport-ws';
import * as bundle from 'smalti';

assert.notEqual(bundle.SmaltiError, SmaltiError);

// A node of the bundle runs a service and plugins of the separate packages.
const service = separate.defineService({
  name: 'example.com/votes',
  state: { votes: separate.mapOf<number>() },
  commands: {
    vote({ votes }, name: string) {
      if (name === '') throw new RejectCommand('NO_NAME');
      return votes.update(name, (count = 0) => count + 1);
    },
  },
  queries: { count: ({ votes }, name?: string) => votes.get(name ?? 'ada') },
});
for (const count of [1, 2]) {
  const plugins = { logStore: openSqlite, strategies: [logReplay()] };
  const member = await bundle.openSmalti({ machine: service, data: 'mixed', plugins, logger: silentLogger });
  await member.commands.vote('ada');
  await assert.rejects(
    member.commands.vote(''),
    (error) => error instanceof SmaltiError && error.code === 'REJECTED',
  );
  assert.equal(await member.queries.count('ada'), count);
  assert.equal(await member.queries.count(), count);
  await member.close();
}

const notes = separate.defineMachine({
  name: 'example.com/notes',
  state: { notes: separate.mapOf<string>() },
  commands: { add: ({ notes }, text: string) => notes.update('all', (all = '') => all + text) },
});
const replica = await bundle.openSmalti({ machine: notes, logger: silentLogger });
assert.equal((await replica.commands.add('a')).toUpperCase(), 'A');
await replica.close();

// The collections of the bundle use a group of the separate packages.
const platform = { ...nodePlatform(), logger: silentLogger };
const plugins = { logStore: openWal, transport: wsTransport };
const node = await composeNode({ id: 'n1', data: 'composed', listen: '127.0.0.1:0', platform, plugins });
const machine = new KvMachine();
const group = await node.join({
  keys: ['k'.repeat(32)],
  machine,
  sync: [logReplay()],
  peers: { n1: node.address },
  bootstrap: true,
});
const collections = bundle.openCollections(group, machine, platform);
await collections.lock('once').run(() => collections.map('m').set('a', 1));
assert.equal(await collections.map('m').get('a'), 1);
await node.close();
console.log('works');
