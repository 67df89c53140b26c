import type { Bond, Refusal } from '@smalti/core';
import { expect, it } from 'vitest';
import type { GroupComponents } from '../../src/group/components.ts';
import { HelloExchange } from '../../src/group/hello-exchange.ts';
import { MessageRouter } from '../../src/group/message-router.ts';
import { Bonds, keyOfBond } from '../../src/peers/bonds.ts';
import { PeerTraffic } from '../../src/peers/peer-traffic.ts';

it('replies to a disconnected follower are dropped, since it may never return', () => {
  const nothing = (): void => {};
  const [bonds, forgotten]: [Bonds, string[]] = [new Bonds(), []];
  const deps = {
    bonds,
    consensus: { view: null },
    wire: { traffic: new PeerTraffic() },
    nodeState: { lastLeaderKey: null },
    platform: { logger: { info: nothing } },
    memory: { unbonded: nothing },
    presences: { unbonded: nothing },
    membership: { unbonded: nothing },
    events: { emit: nothing },
    ownCluster: { check: nothing },
    questions: { unbonded: nothing },
    topics: { unbonded: nothing },
    syncChannels: { forBond: () => ({ close: nothing }) },
    proposals: { forwarded: { forget: (peer: string) => forgotten.push(peer) } },
    sync: null,
    replica: null,
    wake: nothing,
  };
  const router = new MessageRouter(
    deps as Partial<Record<keyof GroupComponents, unknown>> as GroupComponents,
  );
  const createBond = (boot: string): Bond =>
    ({ peer: { id: 'n2', incarnation: 'ab'.repeat(16), boot, address: '' } }) as Partial<Bond> as Bond;
  const [old, bond] = [createBond('1'), createBond('2')];
  for (const each of [old, bond]) bonds.add(each);
  const lost = { code: 'LINK_LOST', detail: 'gone', address: '', claimed: null } as Refusal;
  // A new peer connection has replaced the old one, and pending replies now use the new connection.
  router.unbonded(old, lost);
  expect(forgotten).toEqual([]);
  router.unbonded(bond, lost);
  expect(forgotten).toEqual([keyOfBond(bond)]);
});

it('questions and their answers reach only the intended member', () => {
  const calls: unknown[] = [];
  const bond = { peer: { id: 'n2' } } as Bond;
  const deps = {
    health: { isEnded: false },
    wire: {
      traffic: new PeerTraffic(),
      decode: (_: Bond, bytes: Uint8Array) => ({ type: bytes.length === 1 ? 'question' : 'question-reply' }),
    },
    hellos: { isComplete: () => true },
    questions: { receive: (_: Bond, body: unknown) => calls.push(body) },
    replica: null,
  };
  const router = new MessageRouter(
    deps as Partial<Record<keyof GroupComponents, unknown>> as GroupComponents,
  );
  for (const length of [1, 2]) router.message(bond, 'control', new Uint8Array(length));
  expect(calls).toEqual([{ type: 'question' }, { type: 'question-reply' }]);
});

it('a refusal is emitted, and kept for the status', () => {
  const [bonds, reported]: [Bonds, unknown[]] = [new Bonds(), []];
  const deps = {
    bonds,
    platform: { clock: { wallNow: () => 7 } },
    ownCluster: { refused: () => {} },
    events: { emit: (event: unknown) => reported.push(event) },
  };
  const router = new MessageRouter(
    deps as Partial<Record<keyof GroupComponents, unknown>> as GroupComponents,
  );
  const refusal = { code: 'BAD_PROOF', detail: 'another key', address: 'b:1', claimed: null } as Refusal;
  router.refused(refusal);
  expect(reported).toEqual([{ type: 'refused', refusal }]);
  expect(bonds.refusals).toEqual([{ ...refusal, at: 7, times: 1 }]);
});

it('calls that wait for a leader are retried as soon as a peer connects', () => {
  const nothing = (): void => {};
  let released = 0;
  const deps = {
    bonds: new Bonds(),
    nodeState: { lastLeaderKey: null },
    health: { isEnded: false },
    wire: { traffic: new PeerTraffic(), decode: () => ({ type: 'greeting' }) },
    hellos: { received: () => true, isEphemeral: () => false },
    presences: { bonded: nothing },
    proposals: { forwarded: { forget: nothing } },
    platform: { logger: { info: nothing } },
    generations: { checkHello: nothing, sendGenerations: nothing },
    topics: { bonded: nothing },
    memory: { bonded: nothing },
    membership: { bonded: nothing },
    events: { emit: nothing },
    ownCluster: { sendGenesisEntry: nothing, check: nothing },
    sync: null,
    replica: null,
    retryHeldCalls: () => {
      released += 1;
    },
  };
  const router = new MessageRouter(
    deps as Partial<Record<keyof GroupComponents, unknown>> as GroupComponents,
  );
  const peer = { id: 'n2', incarnation: 'ab'.repeat(16), boot: '1', address: '' };
  router.message({ peer } as Partial<Bond> as Bond, 'control', new Uint8Array(0));
  expect(released).toBe(1);
});

it('late messages on a replaced bond are ignored, as is a second hello', () => {
  const calls: string[] = [];
  const record = (what: string) => () => calls.push(what);
  const bonds = new Bonds();
  const hellos = new HelloExchange(
    {} as never,
    () => ({ founders: [] }),
    {} as never,
    'example.com/machine/1',
  );
  const bodies = [{ type: 'greeting' }, { type: 'forward' }];
  const deps = {
    health: { isEnded: false },
    bonds,
    hellos,
    wire: { traffic: new PeerTraffic(), decode: (_: Bond, [body]: Uint8Array) => bodies[body ?? 0] },
    generations: { checkHello: record('greeting') },
    proposals: { forwarded: { receive: record('forward') } },
    replica: { driver: { step: record('objection') } },
    wake: () => {},
  };
  const router = new MessageRouter(
    deps as Partial<Record<keyof GroupComponents, unknown>> as GroupComponents,
  );
  const [old, bond] = ['1', '2'].map((boot) => {
    const peer = { id: 'n2', incarnation: 'ab'.repeat(16), boot, address: '' };
    return { peer, protocol: 2 } as Partial<Bond> as Bond;
  }) as [Bond, Bond];
  for (const each of [old, bond]) {
    bonds.add(each);
    hellos.received(each, { machine: 'example.com/machine/1' } as never);
  }
  const say = (isEnded: Bond): void => {
    router.objected(isEnded);
    for (const body of bodies.keys()) router.message(isEnded, 'control', Uint8Array.of(body));
  };
  say(old);
  expect(calls).toEqual([]);
  say(bond);
  expect(calls).toEqual(['objection', 'forward']);
});
