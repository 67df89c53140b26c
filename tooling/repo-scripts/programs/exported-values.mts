// This program is only compiled, with `declaration`. The compiler must be able to name the inferred type of every export.
// biome-ignore-all lint/correctness/noUndeclaredDependencies: the test installs the package
import { connectService, connectSmalti, defineMachine, defineService, mapOf, openSmalti } from 'smalti';
import { s3Archive } from 'smalti/s3';
import { testCluster, testService } from 'smalti/testing';
import * as toolkit from 'smalti/toolkit';

/** Makes the compiler name the type of each property, and the result of each method. */
declare function partsOf<T>(value: T): {
  [K in keyof T & string]: T[K] extends (...parameters: never) => infer Result ? Result : T[K];
};
declare function eventOf<T>(events: AsyncIterable<T>): Exclude<T, { type: 'lagged' }>;

export const state = { rows: mapOf<{ tags: string[] }>() };
export const service = defineService({
  name: 'example.com/service',
  state,
  commands: {
    get: ({ rows }, id: string) => rows.get(id),
    position: { internal: true, run: { 1: (_state, _input, { at }) => ({ at, ...at }) } },
  },
  queries: { all: ({ rows }, _input, { caller }) => [caller, ...rows] },
});
export const machine = defineMachine({
  name: 'example.com/machine',
  state,
  commands: { position: (_state, _input: string, { at }) => at },
  queries: { all: ({ rows }) => [...rows] },
});
export const definitions = [
  partsOf(service),
  partsOf(machine),
  machine(),
  partsOf(testService(service)),
] as const;

export const member = await openSmalti({ machine: service });
export const smalti = await openSmalti();
export const members = [partsOf(member), partsOf(smalti), partsOf(await openSmalti({ machine }))] as const;
export const group = [
  partsOf(smalti.group),
  partsOf(member.group.status()),
  partsOf(member.group.members),
  partsOf(member.group.checkpoints),
] as const;
export const methods = { ...member.commands, ...member.live, ...member.scheduled, ...member.group };
export const memberChanges = { ...member.group.members };
const { stores } = await connectService<typeof service>('');
export const liveStores = [{ ...stores }, stores.all(), stores.all().getSnapshot()] as const;
export const clients = [
  partsOf(await connectService<typeof service>('')),
  partsOf(await connectSmalti('', { machine })),
  partsOf(await connectSmalti('')),
] as const;

export const cluster = await testCluster({ machine: service });
export const clusters = [
  partsOf(cluster),
  partsOf(await testCluster({ machine })),
  partsOf(await testCluster()),
] as const;

export const [map, cell, set, vec, queue] = [
  smalti.map<number>(''),
  smalti.cell<number>(''),
  smalti.set<string>(''),
  smalti.vec<number>(''),
  smalti.queue<number>(''),
] as const;
export const collections = [
  partsOf(map),
  partsOf(cell),
  partsOf(set),
  partsOf(vec),
  partsOf(queue),
  partsOf(smalti.lock('')),
] as const;
export const results = [
  partsOf(await map.see('')),
  partsOf(await queue.stats()),
  partsOf(await member.failed),
] as const;
export const events = [
  eventOf(map.watch()),
  eventOf(cell.watch()),
  eventOf(set.watch()),
  eventOf(vec.watch()),
] as const;

declare const node: toolkit.ComposedNode;
export const plugins = [
  partsOf(toolkit),
  partsOf(node),
  partsOf(toolkit.nodePlatform()),
  partsOf({ s3Archive }),
] as const;
