import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { logStoreSuite, registerCases, simulatedLogStore } from '@smalti/compliance';
import { describe, it } from 'vitest';
import { unpackSources } from '../src/record-sources.ts';
import { isAtLeast, RELEASES, scratchFolder } from '../src/released.ts';

for (const release of RELEASES) {
  using scratch = scratchFolder();
  unpackSources([release], scratch.path);
  const file = join(scratch.path, release.version, 'sources', 'examples', 'tiny-store.ts');
  const { openTinyStore } = await import(pathToFileURL(file).href);
  const factory = isAtLeast(release, '0.2.0')
    ? simulatedLogStore({ open: (ports, node) => openTinyStore(ports.disk, { ...ports, node }) })
    : simulatedLogStore({
        abilities: ['reopen', 'crash', 'failure', 'lock', 'foreign'],
        open: (ports, node) => openTinyStore(ports.disk, ports.random, node),
      });
  const title = `a store written against ${release.version}`;
  registerCases({ describe, it }, title, logStoreSuite(factory, { seeds: 3 }));
}
