import { noopMachine } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { checkMachineDescriptor, SERVICE, SERVICE_CONTRACT_VERSION } from '../src/machines/service-hooks.ts';

describe('the descriptor of a service', () => {
  const service = (contractVersion: number) => ({
    ...noopMachine().descriptor,
    contractVersion,
    [SERVICE]: true,
  });
  const check = (contractVersion: number) => () => checkMachineDescriptor(service(contractVersion));

  it('is accepted from the same release', () => expect(check(SERVICE_CONTRACT_VERSION)).not.toThrow());

  it('is refused from another release, naming the package to upgrade', () => {
    expect(check(SERVICE_CONTRACT_VERSION - 1)).toThrow(/upgrade .*@smalti\/machine/);
    expect(check(SERVICE_CONTRACT_VERSION + 1)).toThrow(/upgrade .*@smalti\/raft/);
  });
});
