import { KvMachine as Keyspace, type KvPlainCommand, type KvQuery } from '@smalti/collections';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { collectionsFollowTheLog } from '../src/invariants/collections-follow-the-log.ts';
import { collections } from '../src/workloads/collections.ts';
import { CollectionsModel } from '../src/workloads/collections-model.ts';
import { type KvCommand, KvMachine } from '../src/world/kv-machine.ts';
import { Scenario } from './scenario.ts';

const look: KvQuery = { op: 'scombine', how: 'union', keys: ['k'], limit: 0 };
const add: KvPlainCommand = { op: 'sadd', key: 'k', members: ['a', 'b'] };

describe('the model of collections', () => {
  it('reports the expected result', () => {
    const command = { op: 'transaction', conditions: [], steps: [add, look] } as const;
    const right = new Keyspace().apply(command, { time: 1 });
    expect(new CollectionsModel().applyAndCheck(command, right, 1)).toBeNull();
    const values = { kind: 'values', values: ['a'] } as const;
    const wrong = { kind: 'results', results: [{ kind: 'integer', value: 2 }, values] } as const;
    expect(new CollectionsModel().applyAndCheck(command, wrong, 1)).toBe('sadd left a at k, not a,b');
  });

  it('agrees with the machine on all client operations', () => {
    const random = new SimRandom('collections');
    const scenario = new Scenario(collectionsFollowTheLog);
    const machine = new KvMachine(
      (at, command, result) => scenario.oracle.applied('n1', at, command, result),
      () => {},
    );
    let index = 1;
    const clients = {
      random,
      send: (_: unknown, { first }: { readonly first: object }) => {
        index += 1;
        const command = { id: index, expected: null, more: 0, ...first } as KvCommand;
        machine.apply(command, { at: scenario.at(index), version: 1, time: 50 * index });
      },
    };
    for (let i = 0; i < 2_000; i++) collections.act(clients as never);
    expect(scenario.violated).toBeNull();
  });
});
