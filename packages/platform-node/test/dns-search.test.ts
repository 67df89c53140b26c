import { expect, it } from 'vitest';
import { parseSearchDomains, searchServices } from '../src/dns-discovery.ts';

it('reads the last search list of a resolv.conf, unless LOCALDOMAIN overrides it', () => {
  const file = 'domain old.test\n# search no.test\nsearch\ta.test  b.test. . # remark\r\noptions ndots:5\n';
  expect(parseSearchDomains(file)).toEqual(['a.test', 'b.test.']);
  expect(parseSearchDomains(file, 'c.test')).toEqual(['c.test']);
  expect(parseSearchDomains('nameserver 127.0.0.1\n')).toEqual([]);
});

/** Searches for `_s` in the domains `a` and `b`. Returns the names that answered, or the error. */
async function search(known: readonly string[], failing: string): Promise<string> {
  const query = async (name: string) => {
    if (name === failing) throw new Error(`SERVFAIL ${name}`);
    return known.includes(name) ? [{ name, port: 1, priority: 0, weight: 0 }] : [];
  };
  return searchServices(query, '_s', ['a', 'b']).then(
    (records) => records.map(({ name }) => name).join(),
    String,
  );
}

it.each([
  [['_s', '_s.a'], '', '_s'],
  [['_s.a', '_s.b'], '', '_s.a'],
  [['_s.b'], '_s', '_s.b'],
  [['_s.b'], '_s.a', 'Error: SERVFAIL _s.a'],
  [[], '_s', 'Error: SERVFAIL _s'],
  [[], '', ''],
])('with SRV records under %j and a failure for %j, finds %j', async (known, failing, found) => {
  expect(await search(known, failing)).toBe(found);
});
