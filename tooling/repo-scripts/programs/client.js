/**
 * Uses the client of the installed package against the addresses in its argument, of which one is dead.
 * Prints `works`, or fails.
 */
import assert from 'node:assert/strict';
// biome-ignore lint/correctness/noUndeclaredDependencies: the program runs in a project in which the package is installed
import { bytesCodec, connectSmalti } from 'smalti/client';

const addresses = process.argv[2];
const password = 'the pässword of a test of runtimes';

await assert.rejects(connectSmalti(addresses), { code: 'DENIED' });
const [smalti, other] = await Promise.all([0, 1].map(() => connectSmalti(addresses, { password })));

const users = smalti.map('users');
const changes = users.watch();
const mirror = await users.mirror();
await other.map('users').set('é', { name: 'Ada 🎉' });
assert.deepEqual((await changes.next()).value.value, { name: 'Ada 🎉' });
await users.update('visits', (visits = 0) => visits + 1);
assert.equal(users.peek('visits'), 1);
mirror.close();

const bytes = Uint8Array.from({ length: 1_000_000 }, (_, i) => i);
const file = smalti.cell('file', { codec: bytesCodec });
await file.set(bytes);
assert.deepEqual(new Uint8Array(await file.get()), bytes);

await smalti.lock('report').run(async () => assert.equal(await other.lock('report').tryAcquire(), undefined));
const taken = other.queue('mails').take();
await smalti.queue('mails').put('hello');
await (await taken).done();

// The node restarts when this value is set, in the middle of the writes.
const counter = smalti.cell('counter');
const writes = [
  smalti.once('restart').set(true),
  ...Array.from({ length: 3_000 }, () => counter.increment()),
];
await Promise.all(writes);
assert.equal(await other.once('restarted').wait(), true);
assert.equal(await counter.get(), 3_000);

await Promise.all([smalti.close(), other.close()]);
console.log('works');
