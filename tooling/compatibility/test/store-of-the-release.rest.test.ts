import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { logStoreSuite, registerCases, simulatedLogStore } from '@smalti/compliance';
import { describe, it } from 'vitest';
import { unpackSources } from '../src/record-sources.ts';
import { LAST_RELEASE, scratchFolder } from '../src/released.ts';

async function importStore() {
  using scratch = scratchFolder();
  unpackSources(LAST_RELEASE, scratch.path);
  return await import(pathToFileURL(join(scratch.path, 'sources/examples/src/tiny-store.ts')).href);
}

const { openTinyStore } = await importStore();
const factory = simulatedLogStore({ open: (ports, node) => openTinyStore(ports.disk, { ...ports, node }) });
registerCases(
  { describe, it },
  `a store written against ${LAST_RELEASE.version}`,
  logStoreSuite(factory, { seeds: 3 }),
);
