import {
  Collections,
  type KvCommand,
  type KvMachine,
  type KvQuery,
  type KvResult,
} from '@smalti/collections';
import { type AnyStateMachine, silentLogger, silentMeter } from '@smalti/core';
import { Gateway, type GatewayDeps, TopicBroker, TypedCalls, WorkerCounts } from '@smalti/node/internal';
import { withInternals } from '@smalti/raft/internal';
import { createKeyspaceClient } from 'smalti/internal';
import type { Member } from './sim-cluster.ts';

type BareMember<C, Q, R, Machine> = Pick<Member<C, Q, R, Machine>, 'group' | 'machine' | 'sim'>;

/** Returns a new gateway for a member of a bare Raft group. */
export function createGateway<C, Q, R>({
  group,
  machine,
  sim,
}: BareMember<C, Q, R, AnyStateMachine>): Gateway<C> {
  const deps: GatewayDeps = {
    group: withInternals(group),
    machine,
    memory: null,
    metrics: { meter: silentMeter },
    electionMinMs: undefined,
    online: true,
    ports: sim.ports,
  };
  return new Gateway(deps);
}

/** Returns the typed API for a member of a bare Raft group, on which no stored schedule fires. */
export function collectionsOf(member: BareMember<KvCommand, KvQuery, KvResult, KvMachine>): Collections {
  const { machine, sim } = member;
  machine.keepRecentChanges();
  const node = {
    group: withInternals(member.group),
    machine,
    ports: sim.ports,
    gateway: createGateway(member),
  };
  const calls = new TypedCalls(node.group, node.gateway, sim.ports.clock);
  const broker = new TopicBroker({ ...node, online: false, notifyKeyspaceEvents: undefined });
  const deps = { ...node, calls, broker, workerCounts: new WorkerCounts(), tracer: null };
  return new Collections(createKeyspaceClient(deps, silentLogger));
}
