import {
  type Configuration,
  DecodeError,
  type Member,
  toClusterId,
  toGroupId,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeGenesis, encodeGenesis } from '../../src/formats/genesis.ts';
import { deriveGroupId, type GroupIdInputs } from '../../src/formats/group-id.ts';

const member = (n: number): Member => ({
  id: toPeerId(`n${n}`),
  incarnation: toIncarnation(n.toString(16).padStart(32, '0')),
  address: `127.0.0.1:${9000 + n}`,
  preference: (['normal', 'reluctant', 'observer'] as const)[n % 3] ?? 'normal',
});
const configuration: Configuration = {
  voters: [member(1), member(2), member(3)],
  outgoing: [member(2)],
  learners: [member(4)],
};

describe('genesis entries', () => {
  it('round-trip', () => {
    const names = { cluster: toClusterId('0'.repeat(32)), group: toGroupId('1'.repeat(64)) };
    const genesis = { ...names, configuration, machineVersion: 3 };
    expect(decodeGenesis(encodeGenesis(genesis))).toEqual(genesis);
    const none = encodeGenesis({ ...genesis, machineVersion: 0 });
    expect(() => decodeGenesis(none)).toThrow('invalid state machine version 0');
  });

  it('are refused with a DecodeError if their bytes are arbitrary', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          decodeGenesis(bytes);
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }),
    );
  });
});

describe('group ids', () => {
  const base: GroupIdInputs = {
    network: toNetworkId('net'),
    key: new Uint8Array(16).fill(7),
    machine: 'example/counter/1',
    strategies: ['log-replay/1', 'snapshot/1'],
    validators: ['v1'],
  };
  const id = (change: Partial<GroupIdInputs> = {}): string =>
    deriveGroupId(simHasher, { ...base, ...change });

  it('are equal for equal inputs in any order', () => {
    expect(id()).toBe(id());
    expect(id({ strategies: ['snapshot/1', 'log-replay/1'] })).toBe(id());
    expect(id()).toMatch(/^[0-9a-f]{64}$/);
  });

  it('change with every input', () => {
    const others = [
      id({ network: toNetworkId('other') }),
      id({ key: new Uint8Array(16).fill(8) }),
      id({ machine: 'example/counter/2' }),
      id({ strategies: ['log-replay/1'] }),
      id({ validators: [] }),
      id({ strategies: [], validators: ['log-replay/1', 'snapshot/1', 'v1'] }),
    ];
    expect(new Set([id(), ...others]).size).toBe(others.length + 1);
  });
});
