import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { THOROUGH } from '@smalti/config/thorough';

/** A release whose stored data today's code must open. */
export interface Release {
  readonly version: string;
  readonly commit: string;
}

/** All releases, oldest first. The files of each are in `released/<version>`. */
export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: '3411c57' },
  { version: '0.2.0', commit: 'b07655ea' },
  { version: '0.3.0', commit: '737c6971' },
  { version: '0.4.0', commit: 'c188d4c8' },
  { version: '0.5.0', commit: '5a7bcd49' },
  { version: '0.6.0', commit: 'f59b1e4b' },
  { version: '0.7.0', commit: '269cd7f4' },
  { version: '0.8.0', commit: 'c46918d8' },
  { version: '0.9.0', commit: 'fd6896597' },
];

/** The only release whose programs, plugins, nodes and clients must work with today's code. */
export const LAST_RELEASE = RELEASES.at(-1) as Release;

/** The newest activation of the last release, at which a mixed group stays. */
export const LAST_ACTIVATION = 6;

/**
 * The releases for tests that are slow and differ little between releases: the last one, or all with
 * `SMALTI_THOROUGH`.
 */
export const SAMPLED_RELEASES = THOROUGH ? RELEASES : RELEASES.slice(-1);

/** @throws Error if there is no release with that version. */
export function findRelease(version: string): Release {
  const release = RELEASES.find((each) => each.version === version);
  if (release !== undefined) return release;
  throw new Error(
    `release ${version} not found: use one of ${RELEASES.map((each) => each.version).join(', ')}`,
  );
}

/** Returns whether `release` is the release `version` or a later one. */
export function isAtLeast(release: Release, version: string): boolean {
  return RELEASES.indexOf(release) >= RELEASES.indexOf(findRelease(version));
}

/** Returns whether the release has the `smalti` library, with collections, locks and queues. */
export function hasLibrary(release: Release): boolean {
  return isAtLeast(release, '0.2.0');
}

/** Returns whether the release has `connectSmalti`, machine version 4, `defineMachine` and archives. */
export function hasClient(release: Release): boolean {
  return isAtLeast(release, '0.3.0');
}

/** Returns whether the release has machine version 5, the archived log and compressed sync messages. */
export function hasVersion5(release: Release): boolean {
  return isAtLeast(release, '0.4.0');
}

/** Returns whether the release has machine version 6, paging and pack indexes. */
export function hasVersion6(release: Release): boolean {
  return isAtLeast(release, '0.5.0');
}

/** Returns whether the release has machine version 7, services and checkpoint format 2. */
export function hasVersion7(release: Release): boolean {
  return isAtLeast(release, '0.6.0');
}

/** Returns whether the release has archive layout 2, dumps, and held and repeating tasks. */
export function hasDumps(release: Release): boolean {
  return isAtLeast(release, '0.7.0');
}

/** Returns whether the release has the indexes of maps and the rates of actions. */
export function hasIndexes(release: Release): boolean {
  return isAtLeast(release, '0.8.0');
}

/** Returns whether the release has an activation, and what it starts: see `record-activated.ts`. */
export function hasActivation(release: Release): boolean {
  return isAtLeast(release, '0.9.0');
}

/**
 * Returns the values of `table` that were added in `release` or earlier. Each key is the version that added
 * its value.
 */
export function addedUpTo<T>(release: Release, table: Readonly<Record<string, T>>): T[] {
  return Object.entries(table).flatMap(([version, value]) => (isAtLeast(release, version) ? [value] : []));
}

/** Like `addedUpTo`, for a table of texts. Returns their lines. */
export function linesUpTo(release: Release, table: Readonly<Record<string, string>>): string[] {
  return addedUpTo(release, table).flatMap((text) => text.trim().split('\n'));
}

export function recordedFile(release: Release, name: string): string {
  return join(import.meta.dirname, '..', 'released', release.version, name);
}

/**
 * Packs a folder into an archive of the release, and records its checksum. Preallocated log segments are
 * mostly zeros, which are stored as sparse file holes. Packing needs GNU tar; any tar can unpack the result.
 */
export function pack(folder: string, file: string): void {
  const sparse = ['--sparse', '--hole-detection=raw', '--format=gnu'];
  const alike = ['--sort=name', '--mtime=@0', '--owner=0', '--group=0', '--numeric-owner'];
  execFileSync('tar', [
    '-C',
    folder,
    ...sparse,
    ...alike,
    '--use-compress-program=gzip -9n',
    '-cf',
    file,
    '.',
  ]);
  const sums = readSums(dirname(file)).set(basename(file), hashFile(file));
  const lines = [...sums].sort().map(([name, sum]) => `${sum}  ${name}\n`);
  writeFileSync(join(dirname(file), CHECKSUM_FILE), lines.join(''));
}

/** Lets `fill` write into a new folder, and packs that as the release's archive `<name>.tar.gz`. */
export function recordFolder(release: Release, name: string, fill: (folder: string) => void): void {
  using scratch = scratchFolder();
  fill(scratch.path);
  pack(scratch.path, recordedFile(release, `${name}.tar.gz`));
}

/** Records a document as `<name>.json` in the archive `<name>.tar.gz`. */
export function recordJson(release: Release, name: string, document: unknown): void {
  const text = `${JSON.stringify(document, null, 2)}\n`;
  recordFolder(release, name, (folder) => writeFileSync(join(folder, `${name}.json`), text));
}

/**
 * Returns the text of `<name>.json` in the archive `<archive>.tar.gz`.
 * @throws Error like {@link unpack}.
 */
export function recordedJson(release: Release, name: string, archive = name): string {
  const file = verifyChecksum(recordedFile(release, `${archive}.tar.gz`));
  return execFileSync('tar', ['-xzOf', file, `./${name}.json`], { encoding: 'utf8', maxBuffer: 2 ** 26 });
}

/** Creates a temporary folder, which is deleted on disposal. */
export function scratchFolder(): { readonly path: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), 'smalti-released-'));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true }) };
}

/** The file that `sha256sum --check` reads. */
const CHECKSUM_FILE = 'SHA256SUMS';

function readSums(folder: string): Map<string, string> {
  const file = join(folder, CHECKSUM_FILE);
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : [];
  return new Map(lines.map((line) => [line.slice(66), line.slice(0, 64)]));
}

function hashFile(file: string): string {
  return createHash('sha256').update(readFileSync(file)).digest('hex');
}

function verifyChecksum(file: string): string {
  if (hashFile(file) === readSums(dirname(file)).get(basename(file))) return file;
  throw new Error(`${file} does not match its checksum in ${CHECKSUM_FILE}: restore it from git`);
}

/**
 * Unpacks an archive of a release.
 * @throws Error if its checksum differs from the recorded one.
 */
export function unpack(file: string, folder: string): void {
  execFileSync('tar', ['-C', folder, '-xzf', verifyChecksum(file)]);
}

/**
 * Unpacks the `smalti` package of a release into `scratch`, once, and returns its folder. A program that is
 * copied into the folder gets that release from `import 'smalti'`.
 */
export function releasedPackage(release: Release, scratch: string): string {
  const folder = join(scratch, `smalti-${release.version}`);
  if (!existsSync(folder)) {
    mkdirSync(folder);
    unpack(recordedFile(release, 'program.tar.gz'), folder);
  }
  return folder;
}

/** Returns the path of the release's `smalti` command, or the build given in `SMALTI_RELEASED_PROGRAM`. */
export function releasedProgram(release: Release, scratch: string): string {
  return process.env.SMALTI_RELEASED_PROGRAM ?? join(releasedPackage(release, scratch), 'dist', 'main.js');
}
