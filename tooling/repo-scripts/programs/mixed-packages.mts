// biome-ignore-all lint/correctness/noUndeclaredDependencies: the program runs in a project in which the packages are installed
/** Combines the bundle with separate packages, which have their own copy of `core`. The program takes a free address, and must compile and print `works`. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { RejectCommand, SmaltiError, silentLogger } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import * as separate from '@smalti/machine';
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

// The collections of the bundle run on a store and a transport of the separate packages.
const smalti = await bundle.openSmalti({
  data: 'collections',
  listen: String(process.argv[2]),
  key: randomBytes(32).toString('hex'),
  plugins: { logStore: openWal, transport: wsTransport },
  logger: silentLogger,
});
await smalti.lock('once').run(() => smalti.map('m').set('a', 1));
assert.equal(await smalti.map('m').get('a'), 1);
await smalti.close();
console.log('works');
