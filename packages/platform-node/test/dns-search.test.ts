import { promises as dns } from 'node:dns';
import { afterEach, expect, it, vi } from 'vitest';
import { dnsDiscovery, parseSearchRules, searchServices } from '../src/dns-discovery.ts';

afterEach(() => void vi.restoreAllMocks());

it('reads the last search list and ndots of a resolv.conf, unless variables override them', () => {
  const file =
    'domain old.test\n# search no.test\nsearch\ta.test  b.test. . # remark\r\noptions edns0 ndots:5\n';
  expect(parseSearchRules(file, {})).toEqual({ domains: ['a.test', 'b.test.'], ndots: 5 });
  expect(parseSearchRules(file, { LOCALDOMAIN: 'c.test', RES_OPTIONS: 'ndots:2' })).toEqual({
    domains: ['c.test'],
    ndots: 2,
  });
  expect(parseSearchRules('nameserver 127.0.0.1\n# options ndots:3\n', {})).toEqual({
    domains: [],
    ndots: 1,
  });
});

it("takes the addresses that the system's resolver finds, although the bare name has others", async () => {
  vi.spyOn(dns, 'lookup').mockResolvedValue([{ address: '10.0.0.2', family: 4 }] as never);
  const resolve4 = vi.spyOn(dns.Resolver.prototype, 'resolve4').mockResolvedValue(['192.0.2.1']);
  vi.spyOn(dns.Resolver.prototype, 'resolve6').mockResolvedValue([]);
  expect(await dnsDiscovery('dns:api.dev:9001').lookup(new AbortController().signal)).toEqual([
    '10.0.0.2:9001',
  ]);
  expect(resolve4).not.toHaveBeenCalled();
});

/** Searches for `_s.x` in the domains `a` and `b`. Returns the names that answered, or the error. */
async function search(ndots: number, known: readonly string[], failing: string): Promise<string> {
  const query = async (name: string) => {
    if (name === failing) throw new Error(`SERVFAIL ${name}`);
    return known.includes(name) ? [name] : [];
  };
  return searchServices(query, '_s.x', { domains: ['a', 'b'], ndots }).then(String, String);
}

it.each([
  [1, ['_s.x', '_s.x.a'], '', '_s.x'],
  [2, ['_s.x', '_s.x.a'], '', '_s.x.a'],
  [2, ['_s.x'], '', '_s.x'],
  [2, ['_s.x'], '_s.x.b', 'Error: SERVFAIL _s.x.b'],
  [1, ['_s.x.a', '_s.x.b'], '', '_s.x.a'],
  [1, ['_s.x.b'], '_s.x', '_s.x.b'],
  [1, ['_s.x.b'], '_s.x.a', 'Error: SERVFAIL _s.x.a'],
  [1, [], '_s.x', 'Error: SERVFAIL _s.x'],
  [1, [], '', ''],
])(
  'with ndots %i, SRV records under %j and a failure for %j, finds %j',
  async (ndots, known, failing, found) => {
    expect(await search(ndots, known, failing)).toBe(found);
  },
);
