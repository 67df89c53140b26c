import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { THOROUGH } from '@smalti/config/thorough';
import { expect, it, onTestFinished } from 'vitest';
import { LAST_RELEASE } from '../../src/released.ts';
import { upgradeUnderLoad } from '../../src/rolling-upgrade.ts';

// `pnpm test:upgrade` runs this with more clients, and with rollbacks.
it(`a group upgrades from ${LAST_RELEASE.version} under load, with locks held, jobs in flight, a schedule, scripts and its clients`, async () => {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-upgrade-'));
  onTestFinished(() => rmSync(scratch, { recursive: true }));
  const options = { clients: 1, rollbacks: 0, lastEnd: THOROUGH ? 'crash' : 'close' } as const;
  await expect(upgradeUnderLoad(LAST_RELEASE, scratch, options)).resolves.toMatch(/^[1-9]\d* writes/);
});
