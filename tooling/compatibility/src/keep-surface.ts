import { DATA_AGE_MS, factsOf, startKeptGroup } from './kept-group.ts';
import { keepJson, type Release, releasedProgram, scratchFolder } from './released.ts';
import { shiftedBy } from './shifted-clock.ts';
import { seeSurface } from './surface/see.ts';

/** Records the release's external interface, as programs and operators see it. */
export async function keepSurface(release: Release): Promise<void> {
  using scratch = scratchFolder();
  const env = { NODE_OPTIONS: shiftedBy(String(factsOf(release).at + DATA_AGE_MS - Date.now())) };
  await using cluster = await startKeptGroup(release, releasedProgram(release, scratch.path), env);
  keepJson(release, 'surface', await seeSurface(release, cluster));
}
