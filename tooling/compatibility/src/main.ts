/**
 * Builds a release from its commit, and records the files that the compatibility tests need.
 *
 * Usage: pnpm --filter @smalti/compatibility keep VERSION [--source DIR] [program] [packages] [messages] [calls] [exports] [sources]
 *        [log] [data] [members] [surface]
 *
 * `--source` names a checkout of the commit that is already built.
 */
import { mkdirSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { keepCalls } from './keep-calls.ts';
import { keepData } from './keep-data.ts';
import { keepExports } from './keep-exports.ts';
import { keepLog } from './keep-log.ts';
import { keepMembers } from './keep-members.ts';
import { keepMessages } from './keep-messages.ts';
import { keepPackages } from './keep-packages.ts';
import { keepProgram } from './keep-program.ts';
import { keepSources } from './keep-sources.ts';
import { keepSurface } from './keep-surface.ts';
import { withReleaseSource } from './release-source.ts';
import { findRelease, keptFile, type Release } from './released.ts';

/** These steps read a build of the release. */
const BUILT: Readonly<Record<string, (release: Release, source: string) => Promise<void>>> = {
  program: keepProgram,
  packages: keepPackages,
  messages: keepMessages,
  calls: keepCalls,
  exports: keepExports,
  sources: keepSources,
  log: keepLog,
};
/** These steps run the recorded program. */
const RUN: Readonly<Record<string, (release: Release) => Promise<void>>> = {
  data: keepData,
  members: keepMembers,
  surface: keepSurface,
};

const { values, positionals } = parseArgs({
  options: { source: { type: 'string' } },
  allowPositionals: true,
});
const [version = '(none given)', ...given] = positionals;
const release = findRelease(version);
const known = [...Object.keys(BUILT), ...Object.keys(RUN)];
const unknown = given.find((name) => !known.includes(name));
if (unknown !== undefined) {
  console.error(`unknown step ${unknown}: use ${known.join(', ')}`);
  process.exit(2);
}
const wanted = (all: Readonly<Record<string, unknown>>): string[] =>
  Object.keys(all).filter((name) => given.length === 0 || given.includes(name));

mkdirSync(keptFile(release, '.'), { recursive: true });
const keepBuilt = async (source: string): Promise<void> => {
  for (const name of wanted(BUILT)) await BUILT[name]?.(release, source);
};
if (values.source !== undefined) await keepBuilt(values.source);
else if (wanted(BUILT).length > 0) await withReleaseSource(release, keepBuilt);
for (const name of wanted(RUN)) await RUN[name]?.(release);
