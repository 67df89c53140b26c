/**
 * Runs a node inside an application, performs the steps of a plan on its data, and reports to its parent. It
 * then waits to be killed. A write that the node refuses ends the process.
 */
import assert from 'node:assert/strict';
import { getHeapSpaceStatistics } from 'node:v8';
import { silentLogger } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import { SimRandom } from '@smalti/simulator';
import { openMember } from '../../src/embedded/open-member.ts';
import { guardedGroup } from '../../src/gateway/guarded-group.ts';

export interface Plan {
  readonly data: string;
  readonly listen: string;
  /** The number of items. Each is stored twice: as a string, and as the field of a hash. */
  readonly count: number;
  readonly steps: readonly ('write' | 'read' | Thinning)[];
}

/** Drops the values of the items from `from` up to `to` percent, except for one in twenty. */
export interface Thinning {
  /** `overwrite` stores an empty value. */
  readonly how: 'delete' | 'overwrite';
  readonly from: number;
  readonly to: number;
}

export interface Report {
  /** The used share of the memory limit. */
  readonly share: number;
  /** The heap and the buffers after a full collection. */
  readonly bytes: number;
  /** The large objects on the heap before the first step. Nearly all of them are undecoded values. */
  readonly undecodedBytes: number;
}

const BATCH_SIZE = 100;

const { data, listen, count, steps } = JSON.parse(process.argv[2] ?? '') as Plan;
const applicationData = Array.from({ length: 100_000 }, (_, id) => ({ id, name: `user ${id}` }));
const member = await openMember({
  data,
  listen,
  key: 'the key of the restarted node',
  logger: silentLogger,
  // The log's window in memory would hide the memory of the state.
  limits: { windowBytes: 2 ** 20, maxInflightBytes: 2 ** 20 },
  // A checkpoint during the writes would keep the overwritten values, which needs headroom on any node.
  checkpoints: { everyBytes: 2 ** 40, everyEntries: 1e9, everyMs: 86_400_000 },
});
const group = guardedGroup(member.group, member.gateway);

const keyOf = (id: number) => `key ${id}`;
const textOf = (id: number) => `${id} `.padEnd(300 + ((id * 7_919) % 1_400), 'abcdefg');

async function send(command: KvCommand): Promise<void> {
  const { result } = await group.execute(command, { timeoutMs: 120_000 });
  assert.notEqual(result.kind, 'error');
}

async function inBatches(ids: readonly number[], work: (batch: number[]) => Promise<void> | void) {
  for (let at = 0; at < ids.length; at += BATCH_SIZE) await work(ids.slice(at, at + BATCH_SIZE));
}

async function write(ids: readonly number[], toValue = textOf): Promise<void> {
  const items = ids.map((id) => [keyOf(id), toValue(id)] as const);
  await send({ op: 'mset', items });
  await send({ op: 'hset', key: 'hash', when: 'always', expiry: 'never', items });
}

function read(ids: readonly number[]): void {
  const [keys, expected] = [ids.map(keyOf), { kind: 'values', values: ids.map(textOf) }];
  assert.deepEqual(member.machine.query({ op: 'mget', keys }), expected);
  assert.deepEqual(member.machine.query({ op: 'hget', key: 'hash', fields: keys }), expected);
}

async function remove(ids: readonly number[]): Promise<void> {
  const keys = ids.map(keyOf);
  await send({ op: 'del', keys });
  await send({ op: 'hdel', key: 'hash', fields: keys });
}

process.on('disconnect', () => process.exit());
while (member.group.status().machineVersion.inForce < member.machine.version)
  await member.group.when.advanced('applied');
await send({ op: 'persist', key: 'absent' });
const undecodedBytes = getHeapSpaceStatistics()
  .filter(({ space_name }) => space_name.endsWith('large_object_space'))
  .reduce((sum, space) => sum + space.space_used_size, 0);

const scattered = new SimRandom(1).shuffle(Array.from({ length: count }, (_, id) => id));
for (const step of steps) {
  if (typeof step === 'string') await inBatches(scattered, step === 'write' ? write : read);
  else {
    const ids = scattered
      .slice((count * step.from) / 100, (count * step.to) / 100)
      .filter((id) => id % 20 !== 0);
    await inBatches(ids, step.how === 'delete' ? remove : (batch) => write(batch, () => ''));
  }
}
await member.group.checkpoints.take();
// V8 frees the buffers that a collection has found only at the next one.
for (let round = 0; round < 2; round++) {
  globalThis.gc?.();
  await send({ op: 'persist', key: 'absent' });
}
const { used = 0, limit = 1 } = member.memory?.use ?? {};
const { heapUsed, arrayBuffers } = process.memoryUsage();
assert.ok(applicationData.length > 0);
process.send?.({ share: used / limit, bytes: heapUsed + arrayBuffers, undecodedBytes } satisfies Report);
