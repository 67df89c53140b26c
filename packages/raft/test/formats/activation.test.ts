import {
  cursor,
  DecodeError,
  fromHex,
  noopMachine,
  toClusterId,
  toGroupId,
  toHex,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT, decodeRoot, encodeRoot } from '@smalti/core/checkpoint';
import { DIAGNOSTICS, decodeActivation, encodeActivation } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { CheckedMachine } from '../../src/checked/checked-machine.ts';
import { decodeGenesis, encodeGenesis } from '../../src/formats/genesis.ts';

const NAMES = { cluster: toClusterId('0'.repeat(32)), group: toGroupId('1'.repeat(64)) };
const hexOf = (text: string) => Buffer.from(text).toString('hex');

// Every later release must read these bytes.
describe('the stored activation', () => {
  it('is the payload of an entry', () => {
    expect(toHex(encodeActivation(6))).toBe('0106');
    expect(decodeActivation(fromHex('0106'))).toBe(6);
    for (const hex of ['', '01', '0206', '010600'])
      expect(() => decodeActivation(fromHex(hex))).toThrow(DecodeError);
  });

  it('ends the genesis entry', () => {
    const member = {
      id: toPeerId('n1'),
      incarnation: toIncarnation('2'.repeat(32)),
      address: '',
      preference: 'normal',
    } as const;
    const genesis = {
      ...NAMES,
      configuration: { voters: [member], outgoing: [], learners: [] },
      machineVersion: 3,
    };
    const sample = `${toHex(encodeGenesis(genesis))}06`;
    expect(toHex(encodeGenesis({ ...genesis, activation: 6 }))).toBe(sample);
    expect(decodeGenesis(fromHex(sample))).toEqual({ ...genesis, activation: 6 });
  });

  const root = {
    ...NAMES,
    format: DEFAULT_CHECKPOINT_FORMAT,
    anchor: cursor(2, 9),
    time: 5,
    machine: { signature: 'app/1', version: 3 },
    configuration: new Uint8Array(0),
    sections: [],
  };

  it("follows the machine's signature in the root of a checkpoint", () => {
    const sample = toHex(encodeRoot(root)).replace(
      `05${hexOf('app/1')}`,
      `24${hexOf('app/1 (activation 6: upgrade Smalti)')}`,
    );
    expect(toHex(encodeRoot({ ...root, activation: 6 }))).toBe(sample);
    expect(decodeRoot(fromHex(sample))).toEqual({ ...root, activation: 6 });
    const seventh = fromHex(sample.replace(hexOf('activation 6'), hexOf('activation 7')));
    expect([encodeRoot({ ...root, activation: 7 }), decodeRoot(seventh).activation]).toEqual([seventh, 7]);
    expect(decodeRoot(encodeRoot(root))).toStrictEqual(root);
  });

  it('of a later release stays in the signature, so that no machine matches it', () => {
    const machine = { signature: 'app/1 (activation 8: upgrade Smalti)', version: 3 };
    expect(decodeRoot(encodeRoot({ ...root, activation: 8 }))).toEqual({ ...root, machine });
  });
});

it('a defined machine whose package ignores the activation is refused', () => {
  const definedWith = (diagnostics: object) => Object.assign(noopMachine(), { [DIAGNOSTICS]: diagnostics });
  expect(() => CheckedMachine.of(definedWith({ activation: 6 }))).toThrow(
    'comes from an older release of Smalti',
  );
  expect(() => CheckedMachine.of(definedWith({ activation: 7 }))).not.toThrow();
});
