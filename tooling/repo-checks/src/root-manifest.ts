/**
 * Checks the root package.json. npm reads it when Smalti is installed from git, so it has explicit versions
 * instead of `catalog:`, and it lists the dependencies of all packages that are bundled into `smalti`.
 */
import type { Manifest, Repository, Violation } from './repository.ts';

/**
 * The package that programs import. The root package.json stands in for this package when Smalti is published
 * or installed from git.
 */
const UMBRELLA_PACKAGE = 'smalti';

export function checkRootManifest({ root, catalogs, packages }: Repository): Violation[] {
  const catalog = catalogs.get('catalog:');
  const manifests = new Map(packages.map(({ manifest }) => [manifest.name, manifest]));
  const whole = manifests.get(UMBRELLA_PACKAGE);
  if (whole === undefined) return [];
  const problems: string[] = [];
  for (const name of [...librariesOf(whole, manifests)].sort()) {
    // A library in devDependencies is bundled; one in dependencies is installed beside the package.
    const [version, wanted] = [root.dependencies?.[name] ?? root.devDependencies?.[name], catalog?.get(name)];
    if (version !== wanted)
      problems.push(`dependencies have ${version} of ${name}, and ${UMBRELLA_PACKAGE} needs ${wanted}`);
  }
  if (root.version !== whole.version)
    problems.push(`version is not that of ${UMBRELLA_PACKAGE}: ${whole.version}`);
  for (const command of Object.keys(whole.bin ?? {})) {
    if (root.bin?.[command] === undefined)
      problems.push(`bin has no ${command}, which ${UMBRELLA_PACKAGE} has`);
  }
  for (const entry of Object.keys(whole.exports ?? {})) {
    if (entry !== './internal' && !Object.keys(root.exports ?? {}).includes(entry))
      problems.push(`exports has no ${entry}, which ${UMBRELLA_PACKAGE} has`);
  }
  for (const [name, version] of Object.entries(root.devDependencies ?? {})) {
    const common = catalog?.get(name) ?? version;
    if (version !== common) problems.push(`${name} is ${version}, and ${common} in pnpm-workspace.yaml`);
  }
  return problems.map((message) => ({ path: 'package.json', message }));
}

/** Returns the libraries needed by a package and by its workspace dependencies. */
function librariesOf(
  manifest: Manifest,
  manifests: ReadonlyMap<string, Manifest>,
  seen = new Set<Manifest>(),
): ReadonlySet<string> {
  seen.add(manifest);
  const { dependencies, peerDependencies, peerDependenciesMeta = {} } = manifest;
  // Programs either supply optional peer dependencies or do without them.
  const names = Object.keys({ ...dependencies, ...peerDependencies }).filter(
    (name) => peerDependenciesMeta[name]?.optional !== true,
  );
  return new Set(
    names.flatMap((name) => {
      const own = manifests.get(name);
      if (own === undefined) return [name];
      return seen.has(own) ? [] : [...librariesOf(own, manifests, seen)];
    }),
  );
}
