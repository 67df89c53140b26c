import { testCluster } from 'smalti/testing';
import { expect, it } from 'vitest';
import { checkPassword } from '../src/passwords.ts';

it('creates an account at the first login, and then accepts only its password on every replica', async () => {
  await using cluster = await testCluster();
  expect(await checkPassword(cluster.node('n1'), 'ada', 'right')).toBe(true);
  expect(await checkPassword(cluster.node('n2'), 'ada', 'wrong')).toBe(false);
  expect(await checkPassword(cluster.node('n3'), 'ada', 'right')).toBe(true);
});
