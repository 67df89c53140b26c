import { OLD_CLUSTER } from '@smalti/fixtures/checkpoints';
import { defineService } from '@smalti/machine';
import type { GroupStores } from '@smalti/raft';
import { expect, it, vi } from 'vitest';
import { indexStampFor } from '../../src/dump/index-stamp.ts';

it('warns of a rebuild, and returns no stamp, if the state cannot be read', async () => {
  const { signature } = defineService({ name: 'example.com/empty', state: {}, commands: {} });
  const manifests = () => {
    throw new Error('the disk has failed');
  };
  const stores = { checkpoints: { manifests } } as unknown as GroupStores;
  const old = { cluster: OLD_CLUSTER, checkpointTerm: 1 };
  const warn = vi.fn();
  expect(await indexStampFor({ stores, cluster: OLD_CLUSTER, signature, old }, warn)).toBeNull();
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/the disk has failed.*will rebuild/)]]);
});
