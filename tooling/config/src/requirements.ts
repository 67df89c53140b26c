/**
 * The table of what tests need from the machine besides Node.js. The test command installs from this table,
 * and a test declares its needs with {@link needs}.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, rmdirSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { TestOptions } from 'vitest';
import { THOROUGH } from './thorough.ts';

/** A program or a capability that some tests need. */
export interface Requirement {
  /** Describes the requirement in messages. */
  readonly what: string;
  /** The Debian package that provides it. */
  readonly debian?: string;
  /** The conda-forge package that provides it, which is installed in {@link condaPrefix}. */
  readonly conda?: string;
  isMet(): boolean;
}

const DEFAULT_REQUIREMENTS = {
  linux: { what: 'Linux', isMet: () => process.platform === 'linux' },
  redisServer: programRequirement('redis-server', 'redis-server'),
} satisfies Record<string, Requirement>;

const THOROUGH_REQUIREMENTS = {
  redisTools: {
    what: 'redis-cli and redis-benchmark',
    debian: 'redis-tools',
    isMet: () => isOnPath('redis-cli') && isOnPath('redis-benchmark'),
  },
  redisPy: {
    what: 'redis-py for /usr/bin/python3',
    debian: 'python3-redis',
    isMet: () => succeeds('/usr/bin/python3', '-c', 'import redis'),
  },
  chromium: { what: 'Chromium', debian: 'chromium', isMet: () => chromiumPath() !== undefined },
  // Version 4.18 refuses writes for its first 15 seconds.
  seaweedfs: { what: 'SeaweedFS', conda: 'seaweedfs=4.09', isMet: () => weedPath() !== undefined },
  dnsmasq: { what: 'dnsmasq', debian: 'dnsmasq-base', isMet: () => dnsmasqPath() !== undefined },
  nginx: { what: 'nginx', debian: 'nginx', isMet: () => nginxPath() !== undefined },
  faketime: { what: 'libfaketime', debian: 'libfaketime', isMet: () => faketimePath() !== undefined },
  strace: programRequirement('strace', 'strace'),
  // The package of conda-forge lacks promtool.
  promtool: programRequirement('promtool', 'prometheus'),
  // The PATH of an ordinary user lacks /usr/sbin.
  iproute2: {
    what: 'iproute2',
    debian: 'iproute2',
    isMet: () => findProgram('tc', ['/usr/sbin']) !== undefined,
  },
  namespaces: { what: 'network namespaces (Linux, root and iproute2)', isMet: canMakeNamespaces },
  mounts: { what: 'permission to mount a tmpfs (Linux and root)', isMet: canMount },
  // The docker-compose of Debian 12 is too old for the test's `!override`.
  compose: { what: 'docker-compose', conda: 'docker-compose', isMet: () => composePath() !== undefined },
  podman: programRequirement('podman', 'podman'),
  runc: programRequirement('runc', 'runc'),
  containerDns: {
    what: "podman's DNS for containers",
    debian: 'golang-github-containernetworking-plugin-dnsname',
    isMet: () => ['/usr/lib/cni/dnsname', '/usr/lib/podman/netavark'].some((path) => existsSync(path)),
  },
  mmdebstrap: programRequirement('mmdebstrap', 'mmdebstrap'),
  spin: programRequirement('spin', 'spin'),
  compiler: programRequirement('gcc', 'build-essential'),
  actionlint: { what: 'actionlint', conda: 'actionlint=1.7.12', isMet: () => actionlintPath() !== undefined },
} satisfies Record<string, Requirement>;

export type RequirementName = keyof typeof DEFAULT_REQUIREMENTS | keyof typeof THOROUGH_REQUIREMENTS;
export const REQUIREMENTS: Readonly<Record<RequirementName, Requirement>> = {
  ...DEFAULT_REQUIREMENTS,
  ...THOROUGH_REQUIREMENTS,
};

/** Returns the requirements that a run installs. Its tests have no others. */
export function requirementsOfRun(thorough: boolean): Partial<Record<RequirementName, Requirement>> {
  return thorough ? REQUIREMENTS : DEFAULT_REQUIREMENTS;
}

declare module 'vitest' {
  interface TaskMeta {
    /** The unmet requirements for which the test was skipped. */
    lacks?: readonly RequirementName[];
  }
}

const probeResults = new Map<RequirementName, boolean>();

/** Returns those of the requirements that this machine does not meet. Each is probed once per process. */
export function unmet(...names: readonly RequirementName[]): RequirementName[] {
  for (const name of names) if (!probeResults.has(name)) probeResults.set(name, REQUIREMENTS[name].isMet());
  return names.filter((name) => !probeResults.get(name));
}

/**
 * Returns the options of a test or suite that has these requirements. If one is unmet, the options skip the
 * test and record the reason for the summary of the test command. A test with a requirement of the thorough
 * run belongs to that run.
 *
 * @throws Error in the quick run for a requirement that is a system package, because that run installs none.
 */
export function needs(...names: readonly RequirementName[]): Pick<TestOptions, 'skip' | 'meta'> {
  if (names.some((name) => !(name in requirementsOfRun(THOROUGH)))) return { skip: true };
  const packaged = names.map((name) => REQUIREMENTS[name]).find(({ debian }) => debian !== undefined);
  if (packaged !== undefined && process.env.SMALTI_QUICK === '1')
    throw new Error(`this test needs ${packaged.what}, so name its file *.rest.test.ts`);
  const lacks = unmet(...names);
  return lacks.length === 0 ? {} : { skip: true, meta: { lacks } };
}

/** Returns the folder into which the test command installs a conda-forge package. */
export function condaPrefix(name: RequirementName): string {
  return join(homedir(), '.cache', 'smalti', name);
}

export function weedPath(): string | undefined {
  return findProgram('weed', [join(condaPrefix('seaweedfs'), 'bin')]);
}

export function composePath(): string | undefined {
  return findProgram('docker-compose', [join(condaPrefix('compose'), 'bin')]);
}

export function actionlintPath(): string | undefined {
  return findProgram('actionlint', [join(condaPrefix('actionlint'), 'bin')]);
}

export function dnsmasqPath(): string | undefined {
  return findProgram('dnsmasq', ['/usr/sbin']);
}

export function nginxPath(): string | undefined {
  return findProgram('nginx', ['/usr/sbin']);
}

/** `SMALTI_CHROMIUM` overrides the search. */
export function chromiumPath(): string | undefined {
  const found = ['chromium', 'chromium-browser', 'google-chrome'].map((name) => findProgram(name));
  return process.env.SMALTI_CHROMIUM ?? found.find((path) => path !== undefined);
}

export function faketimePath(): string | undefined {
  return globSync('/usr/{lib,lib64,lib/*}/faketime/libfaketimeMT.so.1')[0];
}

export function isOnPath(name: string): boolean {
  return findProgram(name) !== undefined;
}

function findProgram(name: string, firstFolders: readonly string[] = []): string | undefined {
  const folders = [...firstFolders, ...(process.env.PATH ?? '').split(delimiter)];
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(path));
}

function programRequirement(name: string, debian: string): Requirement {
  return { what: name, debian, isMet: () => isOnPath(name) };
}

/**
 * Creates a namespace with a bridge and a veth pair. Being root is not enough: most containers deny this to
 * root too.
 */
function canMakeNamespaces(): boolean {
  const name = `smalti-probe-${process.pid}`;
  if (!succeeds('ip', 'netns', 'add', name)) return false;
  const works = ['bridge', 'veth'].every((type) => succeeds('ip', '-n', name, 'link', 'add', 'type', type));
  succeeds('ip', 'netns', 'del', name);
  return works;
}

function canMount(): boolean {
  if (process.platform !== 'linux') return false;
  const folder = mkdtempSync(join(tmpdir(), 'smalti-probe-'));
  const works = succeeds('mount', '-t', 'tmpfs', 'smalti-probe', folder) && succeeds('umount', '-l', folder);
  rmdirSync(folder);
  return works;
}

function succeeds(command: string, ...args: readonly string[]): boolean {
  return spawnSync(command, args, { stdio: 'ignore' }).status === 0;
}
