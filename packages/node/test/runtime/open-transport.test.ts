import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { describe, expect, it, vi } from 'vitest';
import { NodeTls } from '../../src/network/node-tls.ts';
import { NodePlugins } from '../../src/plugins/node-plugins.ts';
import { openTransport } from '../../src/runtime/open-node.ts';
import type { MemberSettings } from '../../src/settings/settings.ts';

const certificate = (cert: string) => ({ cert, key: 'key', until: new Date(0) });

/** Opens a transport plugin with these members for a node that has a certificate. */
async function openWith(members: object) {
  const descriptor = { name: 'pigeons', version: '1.0.0', contract: 'transport', contractVersion: 1 };
  const transport = () => ({ descriptor, address: 'loft', maxMessageBytes: 1_000, ...members }) as never;
  const settings = { id: 'n1', listen: 'loft', advertise: null, peers: {} } as MemberSettings;
  const [tls, warn] = [new NodeTls(certificate('first')), vi.fn()];
  const platform = { ...nodePlatform(), logger: { ...silentLogger, warn } };
  await openTransport(settings, platform, tls, new NodePlugins({ transport }));
  return { tls, warn };
}

describe('a transport plugin of a node with a certificate', () => {
  it.each([undefined, null, true])('is refused and closed if renewCertificate is %s', async (value) => {
    const close = vi.fn();
    await expect(openWith({ renewCertificate: value, close })).rejects.toThrow(
      'pigeons does not support TLS',
    );
    expect(close).toHaveBeenCalledOnce();
  });

  it('is refused for that reason even if it cannot be closed', async () => {
    await expect(openWith({})).rejects.toThrow('pigeons does not support TLS');
  });

  it('gets a renewed certificate at once', async () => {
    const renewCertificate = vi.fn();
    const { tls } = await openWith({ renewCertificate });
    tls.renew(certificate('second'));
    expect(renewCertificate.mock.calls).toEqual([[certificate('second')]]);
  });

  const fail = () => {
    throw new Error('no such key');
  };

  it.each([
    ['throws', fail],
    ['rejects', async () => fail()],
  ])('is named in a warning if renewCertificate %s', async (_, renewCertificate) => {
    const { tls, warn } = await openWith({ renewCertificate });
    tls.renew(certificate('second'));
    await nextTurn();
    expect(warn.mock.calls).toEqual([
      [expect.stringContaining('renewCertificate of pigeons failed: no such key')],
    ]);
  });
});
