/** Finds the build outputs that are older than their sources. */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** What `load-sources.ts` must not load from a build. All paths are absolute. */
export interface StaleBuilds {
  /** The folders of packages whose sources changed after their last build. */
  readonly packages: readonly string[];
  /** Outdated files that only a build can create, so that no source can replace them. */
  readonly generated: readonly string[];
}

/** The files that exist only in `dist`, each with a function that returns the folders from which it is made. */
const GENERATED: Readonly<Record<string, (folder: string) => string[]>> = {
  'dist/command.bundle.js': (folder) => withDependencies(folder, RUNTIME).map((each) => join(each, 'src')),
  'dist/dashboard/embedded-files.js': (folder) => [join(folder, 'src/dashboard/browser')],
};

const RUNTIME = ['dependencies', 'peerDependencies'];

const BUILD_RECORD = join(import.meta.dirname, '../../../node_modules/.smalti-built-at');

/**
 * Records that all packages were built from the sources as they were at `startedAtMs`. The times of the outputs cannot show this, because
 * Turborepo leaves them alone if a source was rewritten with the same content, as by a rebase.
 */
export function recordFullBuild(startedAtMs: number): void {
  writeFileSync(BUILD_RECORD, String(startedAtMs));
}

function lastFullBuild(): number {
  return existsSync(BUILD_RECORD) ? Number(readFileSync(BUILD_RECORD, 'utf8')) : 0;
}

/** Checks the package in `folder` and all workspace packages that its tests can import. */
export function findStaleBuilds(folder: string, fullBuildMs = lastFullBuild()): StaleBuilds {
  const changedAfter = (input: string, madeAtMs: number) =>
    lastChange(input) > Math.max(madeAtMs, fullBuildMs);
  const built = withDependencies(folder, [...RUNTIME, 'devDependencies']).filter((each) =>
    existsSync(join(each, 'dist')),
  );
  const packages = built.filter((each) => changedAfter(join(each, 'src'), lastChange(join(each, 'dist'))));
  const generated = built.flatMap((each) =>
    Object.entries(GENERATED).flatMap(([name, inputsOf]) => {
      const file = join(each, name);
      const madeAt = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
      return madeAt !== undefined && inputsOf(each).some((input) => changedAfter(input, madeAt))
        ? [file]
        : [];
    }),
  );
  return { packages, generated };
}

/**
 * Returns the source of `file` if it belongs to a stale build, and otherwise `file` itself.
 * @throws Error if the file is outdated and has no source.
 */
export function currentFile({ packages, generated }: StaleBuilds, file: string): string {
  if (generated.includes(file))
    throw new Error(`${file} is older than its sources; run \`pnpm build\`, then run the test again`);
  const folder = packages.find((each) => file.startsWith(join(each, 'dist/')));
  if (folder === undefined) return file;
  const source = join(folder, 'src', file.slice(join(folder, 'dist/').length));
  // Code that is generated from schemas is JavaScript in `src` too.
  return [source.replace(/\.js$/, '.ts'), source].find((each) => existsSync(each)) ?? file;
}

/** Returns `folder` and the folders of the workspace packages that it depends on through these fields, directly or indirectly. */
function withDependencies(folder: string, fields: readonly string[]): string[] {
  const found = new Set([realpathSync(folder)]);
  for (const each of found) {
    const manifest = JSON.parse(readFileSync(join(each, 'package.json'), 'utf8'));
    for (const [name, range] of fields.flatMap((field) => Object.entries<string>(manifest[field] ?? {}))) {
      const link = join(each, 'node_modules', name);
      if (range.startsWith('workspace:') && existsSync(link)) found.add(realpathSync(link));
    }
  }
  return [...found];
}

/** Returns the modification time of the newest file under `folder`, in milliseconds. */
function lastChange(folder: string): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((newest, entry) => Math.max(newest, statSync(join(entry.parentPath, entry.name)).mtimeMs), 0);
}
