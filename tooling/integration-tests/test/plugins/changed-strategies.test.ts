import { autoSync } from '@smalti/auto-sync';
import { KvMachine } from '@smalti/collections';
import { type GroupId, silentLogger, toNetworkId, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { nodePlatform } from '@smalti/platform-node';
import { type AnyStateSync, createNode, type GroupNames, type SmaltiNode } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { type MemoryData, memoryStore } from '@smalti/storage-memory';
import { memoryHub } from '@smalti/transport-memory';
import { describe, expect, it } from 'vitest';

const KEY = new TextEncoder().encode('the key of the test group');
const replay: AnyStateSync = logReplay();
const relay: AnyStateSync = { ...replay, name: 'relay', signature: 'example.com/relay/1' };
/** Has the signature of a ready-made node's strategies, but needs no checkpoints. */
const builtIn: AnyStateSync = { ...replay, signature: autoSync([replay, snapshotSync()]).signature };
const otherMachine = () => Object.assign(new KvMachine(), { signature: 'example.com/other/1' });

type Options = Pick<Partial<GroupNames>, 'group' | 'namedBy'> & { machine?: KvMachine };

/** A node whose store outlives it. */
class RestartableNode {
  readonly warnings: string[] = [];
  data: MemoryData | undefined;

  async run<T>(work: (node: SmaltiNode) => Promise<T>): Promise<T> {
    const platform = nodePlatform();
    const logger = { ...silentLogger, warn: (text: string) => void this.warnings.push(text) };
    const store = memoryStore({ ...platform, node: toPeerId('n1'), ...(this.data && { data: this.data }) });
    this.data = store.data;
    const transport = memoryHub(platform).transport('n1');
    await using node = createNode({
      network: toNetworkId('test'),
      platform: { ...platform, logger },
      store,
      transport,
    });
    return await work(node);
  }

  /** Starts the node with these sync strategies, and returns the incremented counter. */
  startAndIncrement(sync: readonly AnyStateSync[], options: Options = {}): Promise<unknown> {
    return this.run((node) => increment(node, sync, options));
  }

  /**
   * Makes the store look as if it had been written by a release that does not record the signatures of its
   * sync strategies.
   */
  forgetRecord(): void {
    Reflect.deleteProperty(this.data ?? {}, 'record');
  }

  get groups(): GroupId[] {
    return [...(this.data?.groups.keys() ?? [])];
  }
}

async function increment(node: SmaltiNode, sync: readonly AnyStateSync[], options: Options = {}) {
  const timing = { heartbeatMs: 5, electionMinMs: 15, electionMaxMs: 30 };
  const group = await node.join({
    keys: [KEY],
    machine: new KvMachine(),
    sync,
    peers: { n1: 'n1' },
    bootstrap: true,
    timing,
    ...options,
  });
  await group.when.online();
  const { result } = await group.execute({ op: 'incrby', key: 'count', delta: 1 });
  return result.kind === 'integer' ? result.value : result;
}

describe('a program that changes its strategies', () => {
  it.each([
    ['adds one', [replay], [relay, replay], false],
    ['removes one', [relay, replay], [replay], false],
    ['adds one to data of an earlier release', [relay], [replay, relay], true],
    ['removes one from data of an earlier release', [builtIn], [replay], true],
  ])('is refused if it %s, and continues with namedBy', async (_, before, after, isReleased) => {
    const node = new RestartableNode();
    expect(await node.startAndIncrement(before)).toBe(1);
    if (isReleased) node.forgetRecord();
    const refusal = {
      code: 'STORAGE_FOREIGN',
      message: expect.stringContaining(`namedBy: [{ signature: '${before[0]?.signature}' }`),
    };
    await expect(node.startAndIncrement(after)).rejects.toMatchObject(refusal);
    await expect(node.startAndIncrement(after)).rejects.toMatchObject(refusal);
    expect(node.groups).toHaveLength(1);
    expect(await node.startAndIncrement(after, { namedBy: before })).toBe(2);
    expect(await node.startAndIncrement(before)).toBe(3);
  });

  it('gets a second group if it names that group', async () => {
    const node = new RestartableNode();
    await node.startAndIncrement([replay]);
    const { message } = (await node.startAndIncrement([relay]).catch((error: Error) => error)) as Error;
    const group = /group: '(\w+)'/.exec(message)?.[1] as GroupId;
    expect([await node.startAndIncrement([relay], { group }), await node.startAndIncrement([relay])]).toEqual(
      [1, 2],
    );
    expect(await node.startAndIncrement([replay])).toBe(2);
  });

  it('may run two groups that differ only in their strategies', async () => {
    const node = new RestartableNode();
    const both = (first: AnyStateSync, second: AnyStateSync) =>
      node.run(async (each) => [await increment(each, [first]), await increment(each, [second])]);
    expect(await both(replay, relay)).toEqual([1, 1]);
    expect(await both(relay, replay)).toEqual([2, 2]);
  });
});

describe('a program that changes its state machine', () => {
  it('gets a new group, with a warning', async () => {
    const node = new RestartableNode();
    await node.startAndIncrement([replay]);
    expect(await node.startAndIncrement([replay], { machine: otherMachine() })).toBe(1);
    // On a busy machine, the leader also warns of its event loop.
    const warnings = node.warnings.filter((text) => text.includes('the store holds group'));
    expect(warnings).toEqual([expect.stringContaining(`the store holds group ${node.groups[0]}`)]);
  });

  it('cannot replay the old log by naming its group', async () => {
    const node = new RestartableNode();
    await node.startAndIncrement([replay]);
    await expect(
      node.startAndIncrement([replay], { machine: otherMachine(), group: node.groups[0] as GroupId }),
    ).rejects.toThrow(/written by the state machine .*, but this program has example.com\/other\/1/);
    expect(await node.startAndIncrement([replay])).toBe(2);
  });
});
