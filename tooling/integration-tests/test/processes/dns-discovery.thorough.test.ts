import { discoverySuite } from '@smalti/compliance';
import { freePort } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { dnsDiscovery } from '@smalti/platform-node';
import { afterAll, describe, expect, it } from 'vitest';
import { DnsServer } from '../../processes/dns-server.ts';

const SERVICE = '_smalti._tcp.app.test';
const dns = new DnsServer(await freePort());
const createDiscovery = (name: string) => dnsDiscovery(`dns://127.0.0.1:${dns.port}/${name}`);

afterAll(() => dns.stop());

describe('DNS discovery against dnsmasq', needs('dnsmasq'), () => {
  const suite = discoverySuite(async () => ({
    discovery: createDiscovery(SERVICE),
    publish: (addresses) =>
      dns.servePorts(
        SERVICE,
        addresses.map((address) => address.split(':')[1] ?? ''),
      ),
    interrupt: () => dns.stop(),
    dispose: async () => {},
  }));
  for (const { title, run } of suite) it(title, () => run());

  it('adds the port to A and AAAA records, and finds nothing under an unknown name', async () => {
    await dns.serve(['--host-record=app.test,127.0.0.2,::1', '--host-record=app.test,127.0.0.3']);
    const { signal } = new AbortController();
    expect((await createDiscovery('app.test:9001').lookup(signal)).toSorted()).toEqual([
      '127.0.0.2:9001',
      '127.0.0.3:9001',
      '[::1]:9001',
    ]);
    expect(await createDiscovery('other.test:9001').lookup(signal)).toEqual([]);
  });
});
