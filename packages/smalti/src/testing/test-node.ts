import { type AnyStateMachine, toPeerId } from '@smalti/core';
import type { Watchdog } from '@smalti/core-internal';
import { type Access, isKeyspace, memberSettings, NodeRuntime, parseKeys } from '@smalti/node/internal';
import type { Member, MemberOptions, MemberSettings, NodeDeps, Protocols } from '@smalti/node/internal/types';
import { toLogger } from '@smalti/platform-node';
import type { SimNode } from '@smalti/simulator';
import { MemorySnapshotStore, type MemoryStore, memoryStore } from '@smalti/storage-memory';
import { createApi, type MemberApi } from '../open-smalti.ts';
import { DrivenCalls } from './driven-calls.ts';
import { TestEndpoint } from './test-endpoint.ts';
import type { TestHosts } from './test-hosts.ts';
import { TestMachine } from './test-machine.ts';

/** A node that accepts tickets needs a password. The clients without a ticket send this one. */
export const TEST_PASSWORD = 'password of a test cluster';

/** The options of `openSmalti` that apply to the nodes of a test cluster. */
export type TestNodeOptions = Pick<
  MemberOptions,
  'timing' | 'limits' | 'checkpoints' | 'paging' | 'machine' | 'logger' | 'plugins'
>;

/** The configuration of one node. */
export interface TestNodeConfig {
  readonly options: TestNodeOptions;
  /** The nodes that bootstrap the cluster together. Empty for a node that joins it. */
  readonly peers: readonly string[];
  /** Overrides of the settings that follow from `options`. */
  readonly settings?: Partial<MemberSettings>;
  /** Further servers and the script interpreter. */
  readonly protocols?: Partial<Protocols>;
  /** A simulated heap. Without it, the node has no memory limit. */
  readonly heap?: NodeDeps['heap'];
  /** Makes the node refuse a new cluster beside backups, as a real one does. */
  readonly checksEarlierBackups?: boolean | undefined;
  /** Terminates an endless handler of a service. Without it, nothing depends on real time. */
  readonly watchdog?: Watchdog | undefined;
}

/** One lifetime of a node. */
interface Process {
  readonly member: Member<AnyStateMachine>;
  readonly api: MemberApi;
  readonly calls: DrivenCalls;
}

interface Stores {
  readonly log: MemoryStore;
  readonly checkpoints: MemorySnapshotStore;
}

/** A simulated host that runs a complete Smalti node. Its stores outlive its processes. */
export class TestNode {
  readonly id: string;
  readonly host: SimNode;
  readonly machine: TestMachine;
  /** Null while the node is down. */
  process: Process | null = null;
  /** A change applies at the next start. */
  config: TestNodeConfig;
  /** The passwords and tickets that the newest process accepts; null before the first start. */
  access: Access | null = null;
  /** The client endpoint of the newest process; null before the first start. */
  endpoint: TestEndpoint | null = null;
  readonly #hosts: TestHosts;
  #stores: Stores | null = null;

  constructor(id: string, hosts: TestHosts, config: TestNodeConfig) {
    this.id = id;
    this.#hosts = hosts;
    this.config = config;
    this.host = hosts.time.simulation.node(id);
    this.machine = new TestMachine(id, hosts.time);
  }

  /** The stores of the newest process; null before the first start. */
  get stores(): Stores | null {
    return this.#stores;
  }

  /** Starts a process, and resolves once its log is open. The caller must drive the clock. */
  async start(): Promise<void> {
    const { time, sockets } = this.#hosts;
    const { options, protocols, heap, watchdog } = this.config;
    const all = this.#settings();
    const preparing = this.machine.prepare(all.machine);
    const machine = preparing === undefined ? all.machine : await preparing;
    this.host.restart();
    const ports = time.portsOf(this.host);
    const logger = toLogger(options.logger ?? { error: console.error }).with({ node: this.id });
    const events = {
      online: () => {},
      starting: ({ machine, checkedMachine }: NodeRuntime<AnyStateMachine>) => {
        this.machine.track(checkedMachine);
        if (isKeyspace(machine)) machine.keepRecentChanges();
      },
    };
    const http: Protocols['http'] = async (deps) => {
      this.access = deps.access;
      this.endpoint = new TestEndpoint(deps, ports);
      sockets.listen(this.host, this.id, this.endpoint.accept);
      return this.endpoint;
    };
    const member = (await NodeRuntime.start(
      { ...all, machine },
      parseKeys({}).keys,
      logger,
      events,
      undefined,
      {
        ports: { ...ports, watchdog },
        ...(heap && { heap }),
        withoutMetrics: true,
        ignoresEarlierBackups: !this.config.checksEarlierBackups,
        loadProtocols: async () => ({ ...protocols, http }) as Protocols,
        memoryStores: (platform) => this.openStores(platform),
      },
    )) as Member<AnyStateMachine>;
    // The endpoint has no address that a program could dial.
    member.node = { ...member.node, http: '' };
    this.process = this.#withDrivenCalls(
      member,
      this.#hosts.loops.track(createApi(member, options, logger), this.host.process),
    );
  }

  /** Opens the stores, with the data that the last process has made durable. */
  openStores(platform: Parameters<NonNullable<NodeDeps['memoryStores']>>[0]): Stores {
    const earlier = this.#stores;
    this.#stores = {
      log: memoryStore({ ...platform, node: toPeerId(this.id), ...(earlier && { data: earlier.log.data }) }),
      checkpoints: new MemorySnapshotStore({
        ...platform,
        durable: true,
        ...(earlier && { data: earlier.checkpoints.data }),
      }),
    };
    return this.#stores;
  }

  /** Kills the process. Its timers never fire, and its pending calls never settle. */
  crash(): void {
    this.process?.calls.end();
    this.process = null;
    this.host.kill();
    this.#hosts.hub.kill(this.id);
    this.#stores?.log.crash();
    this.#stores?.checkpoints.crash();
    this.machine.crash();
  }

  /** Makes the log's store fail for the rest of this process's lifetime. */
  failDisk(): void {
    this.#stores?.log.fail();
  }

  #settings(): MemberSettings {
    const { peers, options } = this.config;
    const discovers = options.plugins?.discovery !== undefined;
    // Discovery is valid only with a port and a data directory. The settings below replace both.
    const settings = memberSettings(
      discovers ? { ...options, id: this.id, listen: 'test:1', data: '.' } : { ...options, inMemory: true },
    );
    return {
      ...settings,
      id: this.id,
      listen: this.id,
      http: `${this.id}:0`,
      peers: Object.fromEntries(peers.map((id) => [id, id])),
      bootstrap: peers.length === 1,
      ...(discovers && {
        data: '',
        peers: {},
        bootstrap: false,
        autoInit: true,
        voters: oddAtMost(peers.length),
      }),
      ...(options.plugins?.ticketValidator && { passwords: [TEST_PASSWORD] }),
      // Disable the commit delay, because followers must learn of a commit even while the virtual clock is
      // stopped.
      timing: { ...settings.timing, commitDelayMs: 0 },
      ...this.config.settings,
      plugins: { transport: this.#hosts.hub, ...settings.plugins, ...this.config.settings?.plugins },
    };
  }

  /**
   * Wraps a process so that its reads, its writes and its `close` advance the virtual clock while they wait.
   */
  #withDrivenCalls(member: Member<AnyStateMachine>, api: MemberApi): Process {
    const { time } = this.#hosts;
    const text = `this instance of ${this.id} has stopped: use the one that cluster.restart('${this.id}') returns`;
    const driven = new DrivenCalls(time, this.host.process, text);
    const { calls } = member as Member;
    calls.execute = driven.driven(calls.execute.bind(calls));
    calls.query = driven.driven(calls.query.bind(calls));
    calls.read = driven.driven(calls.read.bind(calls)) as typeof calls.read;
    const close = api.close.bind(api);
    api.close = async (...args) => {
      if (driven.hasEnded) return;
      await driven.close(() => close(...args));
      if (!driven.hasEnded) this.crash();
    };
    return { member, api, calls: driven };
  }
}

function oddAtMost(count: number): number {
  return count % 2 === 1 ? count : count - 1;
}
