import { type AnyStateMachine, SmaltiError, toPeerId } from '@smalti/core';
import { KvNode, type Member, type MemberOptions, type MemberSettings } from '@smalti/node';
import { isKeyspace, keysOf, memberSettings } from '@smalti/node/internal';
import { toLogger } from '@smalti/platform-node';
import type { SimNode } from '@smalti/simulator';
import { MemorySnapshotStore, type MemoryStore, memoryStore } from '@smalti/storage-memory';
import type { Hub } from '@smalti/transport-memory';
import { apiOf, type MemberApi } from '../open-smalti.ts';
import type { VirtualTime } from './virtual-time.ts';

/** The options of `openSmalti` that apply to the nodes of a test cluster. */
export type TestNodeOptions = Pick<MemberOptions, 'timing' | 'limits' | 'checkpoints' | 'machine' | 'logger'>;

/** The dependencies that all nodes of a cluster share. */
interface ClusterDeps {
  readonly time: VirtualTime;
  readonly hub: Hub;
  readonly ids: readonly string[];
  readonly options: TestNodeOptions;
}

/** One lifetime of a node. */
interface Process {
  readonly member: Member<AnyStateMachine>;
  readonly api: MemberApi;
  readonly end: () => void;
}

/** A simulated host that runs a complete Smalti node. Its stores outlive its processes. */
export class TestNode {
  readonly id: string;
  /** Null while the node is down. */
  process: Process | null = null;
  readonly #deps: ClusterDeps;
  readonly #machine: SimNode;
  #stores: { readonly log: MemoryStore; readonly checkpoints: MemorySnapshotStore } | null = null;

  constructor(id: string, deps: ClusterDeps) {
    this.id = id;
    this.#deps = deps;
    this.#machine = deps.time.simulation.node(id);
  }

  /** Starts a process, and resolves once its log is open. The caller must drive the clock. */
  async start(): Promise<void> {
    const { time, hub, options } = this.#deps;
    this.#machine.restart();
    const logger = toLogger(options.logger ?? { error: console.error }).with({ node: this.id });
    const events = {
      online: () => {},
      starting({ machine }: KvNode<AnyStateMachine>) {
        if (isKeyspace(machine)) machine.keepRecentChanges();
      },
    };
    const member = (await KvNode.start(this.#settings(), keysOf({}).keys, logger, events, undefined, {
      ports: time.portsOf(this.#machine),
      plugins: { transport: hub },
      withoutMetrics: true,
      memoryStores: (platform) => {
        const earlier = this.#stores;
        this.#stores = {
          log: memoryStore({
            ...platform,
            node: toPeerId(this.id),
            ...(earlier && { data: earlier.log.data }),
          }),
          checkpoints: new MemorySnapshotStore({
            ...platform,
            durable: true,
            ...(earlier && { data: earlier.checkpoints.data }),
          }),
        };
        return this.#stores;
      },
    })) as Member<AnyStateMachine>;
    this.process = this.#driven(member, apiOf(member, options, logger));
  }

  /** Kills the process. Its timers never fire, and its pending calls never settle. */
  crash(): void {
    this.process?.end();
    this.process = null;
    this.#machine.kill();
    this.#deps.hub.kill(this.id);
    this.#stores?.log.crash();
    this.#stores?.checkpoints.crash();
  }

  #settings(): MemberSettings {
    const { ids, options } = this.#deps;
    const settings = memberSettings(options);
    return {
      ...settings,
      id: this.id,
      listen: this.id,
      peers: Object.fromEntries(ids.map((id) => [id, id])),
      bootstrap: ids.length === 1,
      // Disable the commit delay, because followers must learn of a commit even while the virtual clock is stopped.
      timing: { ...settings.timing, commitDelayMs: 0 },
    };
  }

  /** Wraps a process so that its reads, its writes and its `close` advance the virtual clock while they wait. */
  #driven(member: Member<AnyStateMachine>, api: MemberApi): Process {
    const { time } = this.#deps;
    const pending = new Set<() => void>();
    const isCurrent = () => this.process?.member === member;
    const drive = <Args extends unknown[], T>(call: (...args: Args) => Promise<T>) => {
      return (...args: Args): Promise<T> => {
        if (!isCurrent()) return Promise.reject(stopped(this.id));
        const result = call(...args);
        const abandoned = new Promise<void>((abandon) => {
          const forget = () => pending.delete(abandon);
          pending.add(abandon);
          result.then(forget, forget);
        });
        return time.driveCall(result, abandoned);
      };
    };
    const { calls } = member as Member;
    calls.execute = drive(calls.execute.bind(calls));
    calls.query = drive(calls.query.bind(calls));
    calls.read = drive(calls.read.bind(calls)) as typeof calls.read;
    const close = api.close.bind(api);
    api.close = async (...args) => {
      if (!isCurrent()) return;
      await time.drive(close(...args));
      if (isCurrent()) this.crash();
    };
    const end = (): void => {
      for (const abandon of pending) abandon();
    };
    return { member, api, end };
  }
}

function stopped(id: string): SmaltiError {
  const text = `this instance of ${id} has stopped: use the one that cluster.restart('${id}') returns`;
  return new SmaltiError('STOPPED', text, { outcome: 'not-applied' });
}
