import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort, until } from '@smalti/integration-tests/processes';
import { KvMachine } from '@smalti/keyspace';
import * as today from 'smalti';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRelease, releasedPackage } from '../../src/released.ts';

const logger = { info() {}, warn() {}, error() {} };

describe.each([
  ['0.3.0', 4],
  ['0.4.0', 5],
] as const)('release %s', { timeout: 60_000 }, (release, version) => {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-batches-'));
  let released: typeof today;
  beforeAll(() => {
    released = createRequire(import.meta.url)(
      join(releasedPackage(findRelease(release), scratch), 'dist/index.js'),
    );
  }, 120_000);
  afterAll(() => rmSync(scratch, { recursive: true }));

  async function start(code: typeof today, machineVersion: number) {
    const addresses = { listen: `127.0.0.1:${await freePort()}`, http: `127.0.0.1:${await freePort()}` };
    const node = await code.openSmalti({
      data: join(scratch, `data-${machineVersion}`),
      key: 'the key of the batches',
      logger,
      ...addresses,
    });
    await until(
      'the version is in force',
      () => node.group.status().machineVersion.inForce === machineVersion,
    );
    return node;
  }

  it('has workers that complete members with their results, and leave steps intact', async () => {
    await using node = await start(today, new KvMachine().version);
    await using old = await released.connectSmalti(node.servers.http as string, { logger });
    await node.queue('parts').putAll([1, 2, 3], { batch: 'b', startWithinMs: 60_000 });
    const { id } = await node.queue('wholes').put('whole', { after: 'b', attempts: 2 });
    const held = await old.queue('wholes').status(id);
    expect([held?.state, held?.dueAt]).toEqual(['delayed', undefined]);
    void old.queue<number>('parts').work((job) => 2 * job.value, { concurrency: 3 });

    const first = await node.queue('wholes').take();
    const results = [];
    for await (const { result } of first?.after?.members() ?? []) results.push(result);
    expect(results).toEqual([2, 4, 6]);
    await first?.step('s', () => 'first');
    await first?.retry();
    await (await old.queue('wholes').take())?.retry();
    expect((await old.queue('wholes').dead.values().next()).value).toMatchObject({ id, value: 'whole' });
    await old.queue('wholes').retry(id);
    const last = await node.queue('wholes').take();
    expect(await last?.step('s', () => 'again')).toBe('first');
    await last?.done();
  });

  it("has nodes on which today's client learns that they must be upgraded", async () => {
    await using node = await start(released, version);
    await using client = await today.connectSmalti(node.servers.http as string, { logger });
    const queue = client.queue('q');
    await queue.put('plain');
    const job = await queue.take();
    const calls = [
      () => queue.put(1, { batch: 'b' }),
      () => queue.put(1, { startWithinMs: 1_000 }),
      () => client.batch('b').status(),
      () => job?.step('s', () => expect.unreachable()),
    ];
    for (const call of calls) await expect(call(), String(call)).rejects.toThrow('upgrade all members first');
    await job?.done();
    expect(await queue.size()).toBe(0);
  });
});
