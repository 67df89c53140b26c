import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { autoSync } from '@smalti/auto-sync';
import { jsonCodec, type StateMachine, silentLogger, toNetworkId, toPeerId } from '@smalti/core';
import { KvMachine } from '@smalti/keyspace';
import { logReplay } from '@smalti/log-replay';
import { nodePlatform } from '@smalti/platform-node';
import { type ComposeOptions, composeNode, createNode } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { openWal } from '@smalti/storage-wal';
import { memoryHub } from '@smalti/transport-memory';
import { describe, expect, it, onTestFinished } from 'vitest';

const platform = nodePlatform({ logger: silentLogger });
const timing = { heartbeatMs: 5, electionMinMs: 15, electionMaxMs: 30 };
const ALONE = { keys: [new Uint8Array(32).fill(7)], bootstrap: true, timing };

const echo = (): StateMachine<string, string, string> => ({
  descriptor: { name: 'echo', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
  signature: 'example.com/echo/1',
  commands: jsonCodec(),
  queries: jsonCodec(),
  results: jsonCodec(),
  apply: (command) => command,
  query: (query) => query,
});

function memoryNode(id = 'n1', hub = memoryHub(platform)) {
  const store = memoryStore({ ...platform, node: toPeerId(id) });
  const transport = hub.transport(`address-of-${id}`);
  const node = createNode({ network: toNetworkId('test'), platform, store, transport });
  onTestFinished(() => node.close());
  return { node, store };
}

describe('bootstrap', () => {
  it('without peers creates a cluster of one, which another node can join', async () => {
    const hub = memoryHub(platform);
    const options = () => ({ ...ALONE, machine: echo(), sync: [logReplay()] });
    const first = await memoryNode('n1', hub).node.join(options());
    await first.when.online();
    expect(first.members.list()).toMatchObject([{ id: 'n1', address: 'address-of-n1' }]);

    const second = await memoryNode('n2', hub).node.join({
      ...options(),
      bootstrap: false,
      join: ['address-of-n1'],
    });
    await second.when.online();
    expect(second.status().cluster).toBe(first.status().cluster);
  });

  it('with peers that lack this node is refused', async () => {
    const joining = memoryNode().node.join({
      ...ALONE,
      machine: echo(),
      sync: [logReplay()],
      peers: { n2: 'n2' },
    });
    await expect(joining).rejects.toThrow('peers lists n2, but must also list this node, n1');
  });
});

describe('a group without checkpoints', () => {
  const both = () => autoSync([logReplay(), snapshotSync()]);

  it.each([
    [new KvMachine(), [snapshotSync()], 'give composeNode plugins.checkpointStore'],
    [new KvMachine(), [logReplay(), snapshotSync()], 'give composeNode plugins.checkpointStore'],
    [new KvMachine(), [both()], 'give composeNode plugins.checkpointStore'],
    [echo(), [snapshotSync()], 'make echo a SnapshotStateMachine'],
    [echo(), [autoSync([snapshotSync()])], 'make echo a SnapshotStateMachine'],
  ])('refuses strategies that need them, and creates no log (%#)', async (machine, sync, remedy) => {
    const { node, store } = memoryNode();
    await expect(node.join({ ...ALONE, machine: machine as never, sync })).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(`^sync has snapshot-sync, but the group has no checkpoints.*${remedy}`),
    });
    expect(store.groups).toEqual([]);
  });

  it('runs the default strategies with a machine that has no snapshots', async () => {
    const group = await memoryNode().node.join({ ...ALONE, machine: echo(), sync: [both()] });
    await group.when.online();
    expect(await group.execute('a')).toMatchObject({ result: 'a' });
  });

  it('keeps its data when it gets a checkpoint store', async () => {
    const data = mkdtempSync(join(tmpdir(), 'smalti-composed-'));
    onTestFinished(() => rmSync(data, { recursive: true }));
    const increment = async (sync = snapshotSync(), more: Partial<ComposeOptions['plugins']> = {}) => {
      const plugins = { logStore: openWal, transport: memoryHub(platform), ...more };
      await using node = await composeNode({ id: 'n1', data, listen: 'n1', platform, plugins });
      const group = await node.join({ ...ALONE, machine: new KvMachine(), sync: [sync] });
      await group.when.online();
      return (await group.execute({ op: 'incrby', key: 'count', delta: 1 })).result;
    };
    // A strategy that does not declare `installs` passes the check, and writes the log that 0.8.0 wrote.
    const { installs: _, ...undeclared } = snapshotSync();
    expect(await increment(undeclared)).toMatchObject({ value: 1 });
    await expect(increment()).rejects.toThrow('the group has no checkpoints');
    expect(await increment(snapshotSync(), { checkpointStore: MemorySnapshotStore })).toMatchObject({
      value: 2,
    });
  });
});
