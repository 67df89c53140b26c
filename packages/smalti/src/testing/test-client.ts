import {
  Connection,
  DefinedClient,
  MachineClient,
  ServiceClient,
  SmaltiClient,
} from '@smalti/client/internal';
import type { AnyStateMachine, Clock } from '@smalti/core';
import { ANY_SERVICE } from '@smalti/core-internal';
import { isMachineDefinition, type MachineDefinition } from '@smalti/machine';
import { toLogger } from '@smalti/platform-node';
import type { SimNode } from '@smalti/simulator';
import type { MemberApi } from '../open-smalti.ts';
import { isServiceDefinition } from '../service-member.ts';
import { DrivenCalls } from './driven-calls.ts';
import type { TestHosts } from './test-hosts.ts';
import type { TestNodeOptions } from './test-node.ts';

interface TestClientOptions extends TestNodeOptions {
  /** The signature and the codecs of a hand-written machine. */
  readonly codecs?: AnyStateMachine | undefined;
  readonly password?: string;
  readonly ticket?: string | (() => string | Promise<string>) | undefined;
  /** Returns the node that a dial reaches, as a load balancer does. Default: the node that is dialled. */
  readonly route?: (dialled: string) => string;
  /** Returns the client's clock, given that of its host. */
  readonly clock?: (host: Clock) => Clock;
}

/** A simulated host that runs a real client. */
export class TestClient {
  readonly id: string;
  readonly host: SimNode;
  /** Null until a node has accepted the client, and after a crash. */
  process: { readonly api: MemberApi; readonly connection: Connection } | null = null;
  readonly #hosts: TestHosts;
  #calls: DrivenCalls | null = null;

  constructor(id: string, hosts: TestHosts) {
    this.id = id;
    this.#hosts = hosts;
    this.host = hosts.time.simulation.node(id);
  }

  /**
   * Starts a process, and resolves once one of the nodes has accepted its client. The caller must drive the
   * clock.
   */
  async start(
    nodes: readonly string[],
    { machine, logger, password, ticket, route, clock, codecs }: TestClientOptions,
  ): Promise<MemberApi> {
    const { time, sockets } = this.#hosts;
    this.crash();
    this.host.restart();
    const { process } = this.host;
    const text = `the client ${this.id} has stopped: call cluster.connect() again`;
    const calls = new DrivenCalls(time, process, text);
    this.#calls = calls;
    const custom = !machine || isMachineDefinition(machine) ? machine : codecs;
    const ports = time.portsOf(this.host);
    const connection = new Connection(
      {
        ...ports,
        clock: clock?.(ports.clock) ?? ports.clock,
        logger: toLogger(logger ?? { error: console.error }).with({ client: this.id }),
        dial: (node, events) => sockets.dial(this.host, route?.(node) ?? node, events),
      },
      {
        urls: nodes,
        password,
        ticket,
        machine: isServiceDefinition(custom) ? ANY_SERVICE : custom?.signature,
      },
    );
    await connection.open({});
    connection.call = calls.driven(connection.call.bind(connection));
    const api = createClient(connection, custom);
    const close: MemberApi['close'] = api.close.bind(api);
    api.close = async (...args: Parameters<typeof close>) => {
      if (!calls.hasEnded) await calls.close(() => close(...args));
    };
    if (process.alive) this.process = { api, connection };
    return this.#hosts.loops.track(api, process);
  }

  /** Kills the process. Its timers never fire, and its pending calls never settle. */
  crash(): void {
    this.#calls?.end();
    this.process = null;
    this.host.kill();
  }
}

function createClient(
  connection: Connection,
  machine: MachineDefinition | AnyStateMachine | undefined,
): MemberApi {
  if (!machine) return new SmaltiClient(connection);
  if (typeof machine !== 'function') return new MachineClient(connection, machine);
  return isServiceDefinition(machine)
    ? new ServiceClient(connection)
    : new DefinedClient(connection, machine);
}
