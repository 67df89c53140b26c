import {
  type Bond,
  type BondCredentials,
  type BondEvents,
  type ClusterId,
  type Configuration,
  type PeerId,
  type Refusal,
  type Transport,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { findRunning } from '../../src/index.ts';
import { CLUSTER, GROUP } from '../machine/support/applier-harness.ts';

const configuration: Configuration = {
  voters: ['n1', 'n2', 'n3'].map((id, i) => ({
    id: toPeerId(id),
    incarnation: toIncarnation(`${i + 1}`.repeat(32)),
    address: `${id}:1`,
    preference: 'normal',
  })),
  outgoing: [],
  learners: [],
};

/**
 * For each address, the cluster of the node there, or the reason why that node refuses the connection. Other
 * addresses do not respond.
 */
type Answers = Readonly<Record<string, ClusterId | null | Refusal['code']>>;

/** Returns the members found and the elapsed milliseconds. */
async function call(answers: Answers) {
  const sim = new Simulation();
  const { clock, random } = sim.node('n3').ports;
  const output: BondCredentials[] = [];
  const attach = (credentials: BondCredentials, events: BondEvents) => {
    output.push(credentials);
    const answer = (address: string): void => {
      const is = answers[address];
      if (is === undefined) return;
      const id = address.slice(0, 2) as PeerId;
      if (is === null || /^[0-9a-f]+$/.test(is)) events.bonded({ peer: { id, cluster: is } } as Bond);
      else events.refused({ code: is as Refusal['code'], detail: '', address, claimed: null });
    };
    const dial = (address: string): void => void sim.schedule(10, 'answer', () => answer(address));
    return { bonds: [], dial, undial: () => {}, close: () => {} };
  };
  const transport = { attach } as unknown as Transport;
  const self = { node: toPeerId('n3'), incarnation: toIncarnation('3'.repeat(32)) };
  const call = { self, network: toNetworkId('test'), keys: [new Uint8Array(16)], withinMs: 3_000 };
  const survivor = { cluster: CLUSTER, group: GROUP, configuration };
  const found = await sim.complete(findRunning(survivor, { ...call, transport, clock, random }));
  return { found, ms: sim.now, local: output[0]?.local() };
}

describe('the members that still run', () => {
  it('are those that answer as members of the cluster, of which the caller is one', async () => {
    const { found, ms, local } = await call({ 'n1:1': CLUSTER, 'n2:1': 'LINK_LOST', 'n3:1': 'LINK_LOST' });
    expect({ found, ms }).toEqual({ found: ['n1'], ms: 10 });
    expect(local).toMatchObject({ id: 'n3', incarnation: '3'.repeat(32), cluster: CLUSTER, address: 'n3:1' });
  });

  it('are none if no node answers, or only uninitialized nodes and those of other clusters do', async () => {
    expect(await call({ 'n1:1': null, 'n2:1': 'WRONG_CLUSTER', 'n3:1': 'UNKNOWN_GROUP' })).toMatchObject({
      found: [],
      ms: 10,
    });
  });

  it('include those whose refusal shows membership: a copy of the directory, and one with newer keys', async () => {
    const { found } = await call({ 'n1:1': 'BAD_PROOF', 'n2:1': 'LINK_LOST', 'n3:1': 'ALREADY_BONDED' });
    expect(found).toEqual(['n1', 'n3']);
  });

  it('are not awaited beyond the timeout', async () => {
    expect(await call({ 'n2:1': CLUSTER })).toMatchObject({ found: ['n2'], ms: 3_000 });
  });
});
