import { SmaltiError, silentLogger } from '@smalti/core';
import { expect, it } from 'vitest';
import { waitForGroup } from '../../src/embedded/wait-for-group.ts';
import type { AnyGroup } from '../../src/machine/node-machine.ts';

const HEAP_FULL = new SmaltiError('MACHINE_FAILED', 'out of memory', { details: { reason: 'heap-full' } });

/**
 * Waits for a group that fails at a skippable entry, and becomes safe in the next turn if the wait has not
 * ended by then.
 */
function waitAfterFailure({
  cause = HEAP_FULL as unknown,
  members = ['n1'],
  servesHttp = false,
}): Promise<void> {
  const group = {
    status: () => ({ members, machineFailure: { at: { index: 41 }, skippable: true } }),
    when: {
      reaches: () => Promise.reject(new SmaltiError('MACHINE_FAILED', 'stopped', { cause })),
      safe: ({ signal }: { signal: AbortSignal }) =>
        new Promise(setImmediate).then(() => signal.throwIfAborted()),
    },
  } as unknown as AnyGroup;
  return waitForGroup({ group, waitsFor: '' }, silentLogger, undefined, servesHttp);
}

it('a sole member without HTTP explains how to skip a command that fills its heap', async () => {
  await expect(waitAfterFailure({})).rejects.toThrow(
    /entry 41: out of memory.*http and adminToken.*smalti skip 41/,
  );
});

it.each([{ servesHttp: true }, { members: ['n1', 'n2'] }, { cause: 'another error' }])(
  'a failed member keeps waiting with %j',
  async (difference) => {
    await expect(waitAfterFailure(difference)).resolves.toBeUndefined();
  },
);
