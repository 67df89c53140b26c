/** Installs the programs that the tests need, as far as this machine allows. It never prompts. */
import { spawnSync } from 'node:child_process';
import { condaPrefix, isOnPath, type Requirement, type RequirementName } from '@smalti/config/requirements';

/** An installer that takes longer than this has hung, for example on the network. */
const INSTALL_TIMEOUT_MS = 15 * 60_000;

/** The Debian packages that come with a service of the same name, which no test needs. */
const SERVICES = ['redis-server', 'prometheus'];

/** The machine on which the set-up runs. */
export interface Host {
  readonly isRoot: boolean;
  isOnPath(program: string): boolean;
  /** Runs a command without input. Returns true if it succeeded. */
  run(command: readonly string[], output: 'inherit' | 'ignore'): boolean;
  log(line: string): void;
}

type NamedRequirement = readonly [RequirementName, Requirement];

const thisHost: Host = {
  isRoot: process.getuid?.() === 0,
  isOnPath,
  run: ([program = '', ...args], output) =>
    spawnSync(program, args, { stdio: ['ignore', output, output], timeout: INSTALL_TIMEOUT_MS }).status === 0,
  log: console.log,
};

/**
 * Installs the packages of the requirements that are not met, if `mayInstall` is true. It names them all before it installs any.
 *
 * @returns for each package that is still missing, the reason and the remedy.
 */
export function installRequirements(
  requirements: Partial<Record<RequirementName, Requirement>>,
  { mayInstall, host = thisHost }: { readonly mayInstall: boolean; readonly host?: Host },
): ReadonlyMap<RequirementName, string> {
  const missing = (Object.entries(requirements) as NamedRequirement[]).filter(
    ([, row]) => (row.debian ?? row.conda) !== undefined && !row.isMet(),
  );
  if (missing.length === 0) host.log('all programs that the tests need are installed');
  else {
    const packages = missing.map(([, { debian, conda }]) => debian ?? conda).join(' ');
    const plan = mayInstall ? 'installing them; --no-install skips their tests instead' : 'installing none';
    host.log(`missing system packages: ${packages} (${plan})`);
  }
  if (!mayInstall)
    return new Map(
      missing.map(([name]) => [name, 'a run with --no-install or with names of tests installs nothing']),
    );
  const debianObstacle = installDebian(
    missing.flatMap(([, { debian }]) => debian ?? []),
    host,
  );
  const reasons = new Map<RequirementName, string>();
  for (const [name, { what, debian, conda, isMet }] of missing) {
    const obstacle = conda === undefined ? debianObstacle : installConda(conda, condaPrefix(name), host);
    if (isMet()) continue;
    const source = conda === undefined ? `the Debian package ${debian}` : `${conda} from conda-forge`;
    const reason = `cannot install ${source}: ${obstacle ?? 'it was installed, but is not found; check PATH'}`;
    reasons.set(name, reason);
    host.log(`missing ${what}: ${reason}`);
  }
  return reasons;
}

/** Returns why not all packages were installed, or null. */
function installDebian(packages: readonly string[], host: Host): string | null {
  if (packages.length === 0) return null;
  if (!host.isOnPath('apt-get')) return 'this machine has no apt-get';
  // With -n, sudo fails instead of asking for a password.
  const sudo = host.isRoot ? [] : ['sudo', '-n'];
  if (!host.isRoot && !host.run([...sudo, 'true'], 'ignore'))
    return 'that needs root, or sudo without a password';
  host.log(`installing Debian packages with ${[...sudo, 'apt-get'].join(' ')}: ${packages.join(' ')}`);
  // The runlevel keeps a package from starting its service.
  const apt = [...sudo, 'env', 'DEBIAN_FRONTEND=noninteractive', 'RUNLEVEL=1', 'apt-get', '-qq'];
  const options = ['-y', '--no-install-recommends', '--no-remove', '-o', 'DPkg::Lock::Timeout=120'];
  const install = (...names: readonly string[]) =>
    host.run([...apt, 'install', ...options, ...names], 'inherit');
  // The update fails if any source is unreachable, although the others may have the packages.
  host.run([...apt, 'update'], 'inherit');
  // apt-get installs nothing if one package is unavailable.
  const failed = install(...packages) ? [] : packages.filter((name) => !install(name));
  // systemd ignores the runlevel.
  for (const service of SERVICES) {
    if (packages.includes(service) && host.isOnPath('systemctl'))
      host.run([...sudo, 'systemctl', '--no-ask-password', 'disable', '--now', service], 'ignore');
  }
  return failed.length === 0 ? null : 'apt-get failed';
}

/** Returns why the package was not installed, or null. */
function installConda(spec: string, prefix: string, host: Host): string | null {
  if (!host.isOnPath('micromamba')) return 'micromamba is not on the PATH';
  host.log(`installing ${spec} from conda-forge with micromamba, in ${prefix}`);
  const command = ['micromamba', 'create', '-q', '-y', '-p', prefix, '-c', 'conda-forge', spec];
  return host.run(command, 'inherit') ? null : 'micromamba failed';
}
