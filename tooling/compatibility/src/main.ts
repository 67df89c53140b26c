/**
 * Builds the last release from its commit, and records the files that the compatibility tests need.
 *
 * Usage: pnpm --filter @smalti/compatibility keep [--source DIR] [program] [packages] [messages] [calls] [exports] [sources]
 *        [log] [data] [members] [readings] [surface]
 *
 * `--source` names a checkout of the commit that is already built.
 */
import { mkdirSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { recordCalls } from './record-calls.ts';
import { recordData } from './record-data.ts';
import { recordExports } from './record-exports.ts';
import { recordLog } from './record-log.ts';
import { recordMembers } from './record-members.ts';
import { recordMessages } from './record-messages.ts';
import { recordPackages } from './record-packages.ts';
import { recordProgram } from './record-program.ts';
import { recordReadings } from './record-readings.ts';
import { recordSources } from './record-sources.ts';
import { recordSurface } from './record-surface.ts';
import { withReleaseSource } from './release-source.ts';
import { LAST_RELEASE, type Release, recordedFile } from './released.ts';

/** These steps read a build of the release. */
const BUILD_STEPS: Readonly<Record<string, (release: Release, source: string) => Promise<void>>> = {
  program: recordProgram,
  packages: recordPackages,
  messages: recordMessages,
  calls: recordCalls,
  exports: recordExports,
  sources: recordSources,
  log: recordLog,
};
/** These steps run the recorded program. */
const PROGRAM_STEPS: Readonly<Record<string, (release: Release) => Promise<void>>> = {
  data: recordData,
  members: recordMembers,
  readings: recordReadings,
  surface: recordSurface,
};

const { values, positionals: given } = parseArgs({
  options: { source: { type: 'string' } },
  allowPositionals: true,
});
const release = LAST_RELEASE;
const knownSteps = [...Object.keys(BUILD_STEPS), ...Object.keys(PROGRAM_STEPS)];
const unknownStep = given.find((name) => !knownSteps.includes(name));
if (unknownStep !== undefined) {
  console.error(`unknown step ${unknownStep}: use ${knownSteps.join(', ')}`);
  process.exit(2);
}
const selectSteps = (all: Readonly<Record<string, unknown>>): string[] =>
  Object.keys(all).filter((name) => given.length === 0 || given.includes(name));

mkdirSync(recordedFile(release, '.'), { recursive: true });
const recordFromBuild = async (source: string): Promise<void> => {
  for (const name of selectSteps(BUILD_STEPS)) await BUILD_STEPS[name]?.(release, source);
};
if (values.source !== undefined) await recordFromBuild(values.source);
else if (selectSteps(BUILD_STEPS).length > 0) await withReleaseSource(release, recordFromBuild);
for (const name of selectSteps(PROGRAM_STEPS)) await PROGRAM_STEPS[name]?.(release);
