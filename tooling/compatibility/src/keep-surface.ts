import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startKeptGroup } from './kept-group.ts';
import { keptFile, type Release, releasedProgram } from './released.ts';
import { seeSurface } from './surface/see.ts';

/** Records the release's external interface, as programs and operators see it. */
export async function keepSurface(release: Release): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-surface-'));
  try {
    await using cluster = await startKeptGroup(release, releasedProgram(release, scratch));
    writeFileSync(
      keptFile(release, 'surface.json'),
      `${JSON.stringify(await seeSurface(release, cluster), null, 2)}\n`,
    );
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
