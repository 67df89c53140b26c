/** Installs the programs that the tests need, as far as this machine allows. It never prompts. */
import { condaPrefix, isOnPath, type Requirement, type RequirementName } from '@smalti/config/requirements';
import type { Progress } from './progress.ts';
import { type Outcome, runAsync } from './turbo.ts';

/** An installer that prints nothing for this long has hung, for example on the network. */
const MAX_SILENCE_MS = 15 * 60_000;

/** The Debian packages that come with a service of the same name, which no test needs. */
const SERVICES = ['redis-server', 'prometheus'];

/** The machine on which the set-up runs. */
export interface Host {
  readonly isRoot: boolean;
  isOnPath(program: string): boolean;
  /** Runs a command without input, and prints none of its output. */
  run(command: readonly string[]): Promise<Outcome>;
  log(line: string): void;
}

/** The packages that are still missing after the set-up. */
export interface NotInstalled {
  readonly reasons: ReadonlyMap<RequirementName, string>;
  /**
   * The lines that give the user one command to install those packages. There are none if this machine has no
   * installer for them.
   */
  readonly advice: readonly string[];
}

type NamedRequirement = readonly [RequirementName, Requirement];

export function thisHost(progress: Progress): Host {
  return {
    isRoot: process.getuid?.() === 0,
    isOnPath,
    run: (command) => progress.track('the installer', runAsync(command, { maxSilenceMs: MAX_SILENCE_MS })),
    log: progress.log,
  };
}

/**
 * Installs the packages of the requirements that are not met, if `mayInstall` is true. It names them all
 * before it installs any.
 */
export async function installRequirements(
  requirements: Partial<Record<RequirementName, Requirement>>,
  { mayInstall, host }: { readonly mayInstall: boolean; readonly host: Host },
): Promise<NotInstalled> {
  const missing = (Object.entries(requirements) as NamedRequirement[]).filter(
    ([, row]) => (row.debian ?? row.conda) !== undefined && !row.isMet(),
  );
  if (missing.length === 0) host.log('all programs that the tests need are installed');
  else {
    const packages = missing.map(([, { debian, conda }]) => debian ?? conda).join(' ');
    const plan = mayInstall
      ? 'trying to install them; --no-install skips their tests instead'
      : 'installing none';
    host.log(`missing system packages: ${packages} (${plan})`);
  }
  const reasons = mayInstall
    ? await installMissing(missing, host)
    : new Map(
        missing.map(([name]) => [name, 'a run with --no-install or with names of tests installs nothing']),
      );
  const advice = adviseCommand(
    missing.filter(([name]) => reasons.has(name)),
    host,
  );
  for (const line of advice) host.log(line);
  return { reasons, advice };
}

async function installMissing(
  missing: readonly NamedRequirement[],
  host: Host,
): Promise<NotInstalled['reasons']> {
  const debianObstacle = await installDebian(
    missing.flatMap(([, { debian }]) => debian ?? []),
    host,
  );
  const reasons = new Map<RequirementName, string>();
  for (const [name, { what, debian, conda, isMet }] of missing) {
    const obstacle = conda === undefined ? debianObstacle : await installConda(name, conda, host);
    if (isMet()) continue;
    const source = conda === undefined ? `the Debian package ${debian}` : `${conda} from conda-forge`;
    const reason = `cannot install ${source}: ${obstacle ?? 'it was installed, but is not found; check PATH'}`;
    reasons.set(name, reason);
    host.log(`missing ${what}: ${reason}`);
  }
  return reasons;
}

/** Returns why not all packages were installed, or null. */
async function installDebian(packages: readonly string[], host: Host): Promise<string | null> {
  if (packages.length === 0) return null;
  if (!host.isOnPath('apt-get')) return 'this machine has no apt-get';
  // With -n, sudo fails instead of asking for a password.
  const sudo = host.isRoot ? [] : ['sudo', '-n'];
  if (!host.isRoot && (await host.run([...sudo, 'true'])).status !== 0)
    return 'that needs root, or sudo without a password';
  host.log(`installing Debian packages with ${[...sudo, 'apt-get'].join(' ')}: ${packages.join(' ')}`);
  // The runlevel keeps a package from starting its service.
  const apt = [...sudo, 'env', 'DEBIAN_FRONTEND=noninteractive', 'RUNLEVEL=1', 'apt-get', '-qq'];
  const options = ['-y', '--no-install-recommends', '--no-remove', '-o', 'DPkg::Lock::Timeout=120'];
  const install = [...apt, 'install', ...options];
  // The update fails if any source is unreachable, although the others may have the packages.
  await runInstaller([...apt, 'update'], host);
  let hasFailed = false;
  if (!(await runInstaller([...install, ...packages], host))) {
    // apt-get installs nothing if one package is unavailable.
    for (const name of packages) if ((await host.run([...install, name])).status !== 0) hasFailed = true;
  }
  // systemd ignores the runlevel.
  for (const service of servicesOf(packages, host))
    await host.run([...sudo, 'systemctl', '--no-ask-password', 'disable', '--now', service]);
  return hasFailed ? 'apt-get failed' : null;
}

function servicesOf(packages: readonly string[], host: Host): string[] {
  return host.isOnPath('systemctl') ? SERVICES.filter((name) => packages.includes(name)) : [];
}

/** Returns why the package was not installed, or null. */
async function installConda(name: RequirementName, spec: string, host: Host): Promise<string | null> {
  if (!host.isOnPath('micromamba'))
    return 'micromamba is not on the PATH; install it from https://mamba.readthedocs.io, which needs no root';
  host.log(`installing ${spec} from conda-forge with micromamba, in ${condaPrefix(name)}`);
  return (await runInstaller(condaCommand(condaPrefix(name), spec), host)) ? null : 'micromamba failed';
}

function condaCommand(prefix: string, spec: string): string[] {
  return ['micromamba', 'create', '-y', '-p', prefix, '-c', 'conda-forge', spec];
}

/** Returns true if the command succeeded. Otherwise it prints the command's output. */
async function runInstaller(command: readonly string[], host: Host): Promise<boolean> {
  const { status, output } = await host.run(command);
  if (status !== 0) host.log(`this command failed: ${command.join(' ')}\n${output.trimEnd()}`);
  return status === 0;
}

function adviseCommand(missing: readonly NamedRequirement[], host: Host): string[] {
  const packages = missing.flatMap(([, { debian }]) => debian ?? []);
  const steps = packages.length > 0 && host.isOnPath('apt-get') ? [debianCommandLine(packages, host)] : [];
  for (const [name, { conda }] of missing) {
    if (conda !== undefined && host.isOnPath('micromamba'))
      steps.push(condaCommand(`"${condaPrefix(name)}"`, conda).join(' '));
  }
  return steps.length === 0 ? [] : ['to install missing packages yourself, run:', `  ${steps.join('; ')}`];
}

function debianCommandLine(packages: readonly string[], host: Host): string {
  const line = [
    `apt-get update; apt-get install -y --no-install-recommends --no-remove ${packages.join(' ')}`,
    ...servicesOf(packages, host).map((service) => `systemctl disable --now ${service}`),
  ].join(' && ');
  return host.isRoot ? line : `${host.isOnPath('sudo') ? 'sudo sh' : 'su -l'} -c '${line}'`;
}
