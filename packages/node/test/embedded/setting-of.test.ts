import { silentLogger } from '@smalti/core';
import { expect, it, onTestFinished } from 'vitest';
import { openMember } from '../../src/embedded/open-member.ts';
import { openServers } from '../../src/embedded/open-servers.ts';
import type { ProtocolDeps } from '../../src/servers/protocols.ts';
import { settingOf } from '../../src/settings/node-settings.ts';

it('returns the settings of a member and of its separate servers, or else the defaults', async () => {
  const member = await openMember({ sentinelNames: 'cache', logger: silentLogger });
  onTestFinished(() => member.close());
  expect([settingOf(member, 'sentinelNames'), settingOf({}, 'sentinelNames')]).toEqual([
    ['cache'],
    ['mymaster'],
  ]);

  const report = ({ service }: ProtocolDeps) => Promise.reject(settingOf(service, 'allowedOrigins'));
  const options = { http: '127.0.0.1:0', allowedOrigins: 'https://app.test' };
  const loadProtocols = async () => ({ resp: report, http: report });
  await expect(openServers(member, options, { loadProtocols })).rejects.toEqual(['https://app.test']);
});
