import { DATA_AGE_MS, readFacts, startRecordedGroup } from './recorded-group.ts';
import { type Release, recordJson, releasedProgram, scratchFolder } from './released.ts';
import { clockShiftOption } from './shifted-clock.ts';
import { observeSurface } from './surface/observe.ts';

/** Records the release's external interface, as programs and operators see it. */
export async function recordSurface(release: Release): Promise<void> {
  using scratch = scratchFolder();
  const env = { NODE_OPTIONS: clockShiftOption(String(readFacts(release).at + DATA_AGE_MS - Date.now())) };
  await using cluster = await startRecordedGroup(release, releasedProgram(release, scratch.path), env);
  recordJson(release, 'surface', await observeSurface(release, cluster));
}
