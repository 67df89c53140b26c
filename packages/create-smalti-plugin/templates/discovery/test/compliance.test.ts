import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { discoverySuite, registerCases } from '@smalti/compliance';
import { fileDiscovery } from '../src/index.ts';

const cases = discoverySuite(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'discovery-'));
  const file = join(folder, 'addresses');
  return {
    discovery: fileDiscovery(file),
    publish: (addresses) => writeFile(file, addresses.join('\n')),
    interrupt: () => rm(file),
    dispose: () => rm(folder, { recursive: true }),
  };
});

registerCases({ describe, it }, 'the discovery plugin', cases);
