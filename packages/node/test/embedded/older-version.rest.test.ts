import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import { BASE_VERSION } from '@smalti/core-internal';
import { KvMachine } from '@smalti/keyspace';
import { expect, it, onTestFinished } from 'vitest';
import { openMember } from '../../src/embedded/open-member.ts';

it('a sole member with a port opens data of an older version, and waits until it accepts writes', async () => {
  const data = mkdtempSync(join(tmpdir(), 'smalti-older-version-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const options = { data, id: 'n1', key: 'c1f3a97be05d48629ab7d30e64f18c52', logger: silentLogger };
  const machine = () => Object.assign(new KvMachine(), { version: 4, [BASE_VERSION]: 1 });
  await (await openMember({ ...options, machine })).close();
  const member = await openMember({ ...options, listen: `127.0.0.1:${await freePort()}` });
  const { version } = member.gateway;
  await member.close();
  expect(version).toBe(7);
});
