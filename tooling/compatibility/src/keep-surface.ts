import { startKeptGroup } from './kept-group.ts';
import { keepJson, type Release, releasedProgram, scratchFolder } from './released.ts';
import { seeSurface } from './surface/see.ts';

/** Records the release's external interface, as programs and operators see it. */
export async function keepSurface(release: Release): Promise<void> {
  using scratch = scratchFolder();
  await using cluster = await startKeptGroup(release, releasedProgram(release, scratch.path));
  keepJson(release, 'surface', await seeSurface(release, cluster));
}
