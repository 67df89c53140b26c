import {
  type GroupId,
  type Logger,
  type SmaltiError,
  silentLogger,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { deriveGroupIds, parseKeys } from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import type { GroupStatus } from '@smalti/raft';
import type { SimNode } from '@smalti/simulator';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { type TestHosts, TestNode, type TestNodeConfig } from 'smalti/internal';
import type { SlowStart } from '../loading-cluster.ts';
import { SimHeap } from './sim-heap.ts';

const NETWORK = 'faults';

export type StoreName = 'log' | 'checkpoint store';
type Stores = ReturnType<TestNode['openStores']>;

/**
 * A whole node with the real write-ahead log and chunk store. Each store has a simulated disk of its own, so
 * that it can fail alone.
 */
export class DiskNode extends TestNode {
  readonly volumes: Readonly<Record<StoreName, SimNode>>;
  /** The warnings and errors that the node has logged. */
  readonly warnings: string[] = [];
  /** The error that has stopped the node, or null. */
  failure: SmaltiError | null = null;
  /** Null unless {@link limitMemory} was called. */
  heap: SimHeap | null = null;
  readonly #logger: Logger;
  #stores: Stores | null = null;

  constructor(id: string, hosts: TestHosts, config: TestNodeConfig) {
    super(id, hosts, config);
    const { simulation } = hosts.time;
    this.volumes = { log: simulation.node(`${id}-log`), 'checkpoint store': simulation.node(`${id}-chunks`) };
    const warn = (text: string): void => void this.warnings.push(text);
    this.#logger = { ...silentLogger, warn, error: warn, with: () => this.#logger };
    this.config = {
      ...config,
      options: { ...config.options, logger: { warn, error: warn } },
      // Unlike a test cluster, these nodes keep the default delay of commits.
      settings: { ...config.settings, network: NETWORK, timing: {} },
    };
  }

  /** Gives the node a simulated heap of this size, from its next start on. */
  limitMemory(heapBytes: number): SimHeap {
    this.heap = new SimHeap(this, heapBytes);
    this.config = { ...this.config, heap: this.heap };
    return this.heap;
  }

  /**
   * Opens the stores and starts the node.
   * @param signature the signature of a custom state machine.
   * @param slowStart holds back the load of the node's newest checkpoint.
   */
  async boot(signature?: string, slowStart?: SlowStart): Promise<void> {
    this.failure = null;
    for (const volume of Object.values(this.volumes)) volume.restart();
    const portsOf = (store: StoreName) => ({
      ...this.volumes[store].ports,
      hasher: nodeHasher,
      logger: this.#logger,
    });
    const log = await openWal({
      ...portsOf('log'),
      node: toPeerId(this.id),
      options: { segmentBytes: 64 * 1024 },
    });
    const { keys } = parseKeys({});
    const group = deriveGroupIds(toNetworkId(NETWORK), keys, nodeHasher, signature)[0] as GroupId;
    const owner = { ...log.identity, group };
    const checkpoints = await openChunks({
      ...portsOf('checkpoint store'),
      owner,
      options: { packBytes: 64 * 1024 },
    });
    await slowStart?.slowDownNewest(checkpoints);
    // A test node needs memory stores only to crash them, which the restart of the volumes does here.
    this.#stores = { log, checkpoints } as unknown as Stores;
    await this.start();
    if (slowStart !== undefined) slowStart.outcome = 'joined';
    void this.member.failed.then((error) => {
      this.failure = error;
    });
  }

  override openStores(): Stores {
    return this.#stores as Stores;
  }

  get member(): NonNullable<TestNode['process']>['member'] {
    if (this.process === null) throw new Error(`${this.id} has not started`);
    return this.process.member;
  }

  get status(): GroupStatus {
    return this.member.group.status();
  }
}
