import type { Collections, TopicSubscription } from '@smalti/collections';
import type { Bond, BondEvents, Lane, Transport } from '@smalti/core';
import {
  type KvCommand,
  KvMachine,
  type KvQuery,
  type KvResult,
  type ScriptEngine,
  ScriptPreparer,
} from '@smalti/keyspace';
import { brokerOf, type TopicBroker } from '@smalti/node/internal';
import type { CommandPreparer } from '@smalti/raft';
import { decodeMessage } from '@smalti/wire';
import { collectionsOf } from '../collections-of.ts';
import { type JoinExtras, SimCluster, type SimClusterOptions } from '../sim-cluster.ts';

/** The placeholder that stands for a `lagged` event in the list of received values. */
export const LAGGED = 'lagged';

/** Stands in for Lua. A script increments a counter, publishes its first argument, and fails if its second argument requests that. */
const ENGINE: ScriptEngine = {
  compile: () => null,
  run({ args: [id = '', ending] }, host) {
    host.run({ op: 'incrby', key: id, delta: 1 });
    host.publish({ kind: 'channel', channel: 'scripts', payload: JSON.stringify(id) });
    return ending === 'fails' ? '-ERR failed\r\n' : ':1\r\n';
  },
};

/**
 * A cluster whose nodes run the typed API. It observes publish/subscribe messages, and can delay and duplicate them as a real transport
 * might.
 */
export class TopicCluster extends SimCluster<KvCommand, KvQuery, KvResult, KvMachine> {
  /** These nodes start with state machine version 3. */
  readonly oldMachines = new Set<string>();
  /** These nodes use group protocol 2 on their peer connections. */
  readonly oldProtocols = new Set<string>();
  /** Delays the messages that arrive on a lane, in milliseconds. */
  readonly delayMs: Record<Lane, number> = { control: 0, bulk: 0 };
  /** The number of published messages that were sent to each node. */
  readonly sentTo = new Map<string, number>();
  readonly problems: string[] = [];
  /** The peak number of bytes queued in a bulk lane. */
  peakBulkBytes = 0;
  /** Redelivers the last batch that contained messages, over the peer connection on which it first arrived. */
  repeatLastBatch = (): void => {};
  readonly #apis = new Map<string, Collections>();
  #booting = '';

  constructor(seed: number, bonds: SimClusterOptions<KvMachine>['bonds'] = {}) {
    const machine = (): KvMachine =>
      Object.assign(new KvMachine(), this.oldMachines.has(this.#booting) ? { version: 3 } : {});
    super({
      size: 3,
      machine,
      simulation: { seed },
      bonds,
      tap: (transport, id) => this.#tap(transport, id),
    });
  }

  override async boot(id: string, join: JoinExtras = {}) {
    this.#booting = id;
    const preparer = new ScriptPreparer({
      machine: { fork: () => this.member(id).machine.fork() },
      loadEngine: async () => ENGINE,
      now: () => 0,
      receiversOf: ({ kind, channel }) => this.broker(id).receiversOf(kind, channel),
    });
    const member = await super.boot(id, { ...join, preparer: preparer as unknown as CommandPreparer<never> });
    this.#apis.set(id, collectionsOf(member));
    return member;
  }

  api(id: string): Collections {
    return this.#apis.get(id) as Collections;
  }

  broker(id: string): TopicBroker {
    return brokerOf(this.member(id));
  }

  /** Subscribes, and returns the list to which each value or {@link LAGGED} is added. */
  async listen(id: string, name: string, seen?: (value: string) => void): Promise<string[]> {
    const subscribing = this.api(id)
      .topic<string>(name)
      .subscribe({ maxBytes: 2 ** 30 });
    const received: string[] = [];
    const read = async (subscription: TopicSubscription<string>): Promise<void> => {
      for await (const event of subscription) {
        const value = event.type === 'lagged' ? LAGGED : event.value.trimEnd();
        received.push(value);
        seen?.(value);
      }
    };
    void read(await this.sim.complete(subscribing));
    return received;
  }

  async pause(ms: number): Promise<void> {
    await this.sim.runUntil(() => false, ms);
  }

  isBonded(id: string, peer: string): boolean {
    return this.member(id)
      .group.status()
      .bonds.some((bond) => bond.id === peer);
  }

  #tap(transport: Transport, id: string): Transport {
    const taps = new WeakMap<Bond, Bond>();
    const tap = (bond: Bond): Bond => {
      if (!taps.has(bond)) taps.set(bond, this.#tapBond(bond, id));
      return taps.get(bond) as Bond;
    };
    const { clock } = this.sim.node(id).ports;
    const tapEvents = (events: BondEvents): BondEvents => ({
      bonded: (bond) => events.bonded(tap(bond)),
      writable: (bond, lane) => events.writable(tap(bond), lane),
      unbonded: (bond, reason) => events.unbonded(tap(bond), reason),
      refused: (refusal) => events.refused(refusal),
      message: (bond, lane, bytes) => {
        const deliver = (): void => events.message(tap(bond), lane, bytes);
        const { body } = decodeMessage(bytes);
        if (body.type === 'topic-batch' && body.messages.length > 0) this.repeatLastBatch = deliver;
        if (this.delayMs[lane] === 0) deliver();
        else clock.setTimer(this.delayMs[lane], deliver);
      },
    });
    const { descriptor, address, maxMessageBytes } = transport;
    return {
      descriptor,
      address,
      maxMessageBytes,
      attach: (credentials, events) => transport.attach(credentials, tapEvents(events)),
      close: () => transport.close(),
    };
  }

  #tapBond(bond: Bond, from: string): Bond {
    const to = bond.peer.id;
    const isOld = this.oldProtocols.has(from) || this.oldProtocols.has(to);
    return {
      peer: bond.peer,
      group: bond.group,
      protocol: isOld ? 2 : bond.protocol,
      queued: (lane) => bond.queued(lane),
      close: (reason, detail) => bond.close(reason, detail),
      send: (lane, bytes, topic) => {
        const { body } = decodeMessage(bytes);
        if (isOld && body.type.startsWith('topic-'))
          this.problems.push(`${from} sent ${body.type} to protocol 2`);
        if (body.type === 'topic-batch')
          this.sentTo.set(to, (this.sentTo.get(to) ?? 0) + body.messages.length);
        const isSent = bond.send(lane, bytes, topic);
        this.peakBulkBytes = Math.max(this.peakBulkBytes, bond.queued('bulk'));
        return isSent;
      },
    };
  }
}
