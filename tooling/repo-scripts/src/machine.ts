/** Shared code of the commands that test Smalti as on a fresh machine. */
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';

/** Exclude this repository's tools from the PATH. */
const paths = (process.env.PATH ?? '').split(delimiter).filter((path) => !path.includes('node_modules'));

const OUTPUT_OPTIONS = { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 } as const;

const NPM_NETWORK_SETTINGS = ['registry', 'proxy', 'https-proxy', 'noproxy', 'ca', 'cafile'];
const NETWORK_VARIABLES = [
  /^(https?|all|no)_proxy$/i,
  /^(NODE_EXTRA_CA_CERTS|NODE_USE_SYSTEM_CA|SSL_CERT_(FILE|DIR)|GIT_SSL_CA(INFO|PATH)|COREPACK_NPM_REGISTRY)$/,
  new RegExp(`^npm_config_(${NPM_NETWORK_SETTINGS.join('|').replaceAll('-', '[-_]')})$`, 'i'),
];

/**
 * Returns the registry, proxy and CA variables of `env`. A user who needs them needs them on a fresh machine
 * too.
 */
function networkEnv(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isNetwork = (name: string) => NETWORK_VARIABLES.some((pattern) => pattern.test(name));
  // npm accepts its variables in upper or lower case. Convert them to lower case, so that a script can
  // override them.
  const spell = (name: string) => (/^npm_/i.test(name) ? name.toLowerCase().replaceAll('-', '_') : name);
  return Object.fromEntries(
    Object.entries(env).flatMap(([name, value]) => (isNetwork(name) ? [[spell(name), value]] : [])),
  );
}

/** A simulated fresh machine with Node.js, npm, git and an empty home directory. */
export class FreshMachine implements Disposable {
  /** An initially empty working folder. */
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** Whether to keep the folder for debugging. */
  keepDirectory = false;

  constructor(name: string) {
    this.directory = mkdtempSync(join(tmpdir(), `smalti-${name}-`));
    const home = join(this.directory, 'home');
    mkdirSync(home);
    const own = { PATH: paths.join(delimiter), TERM: process.env.TERM ?? 'dumb', ...networkEnv(process.env) };
    // The empty home directory has no .npmrc, so pass the user's npm network settings as environment
    // variables.
    const configured = JSON.parse(
      this.runSync('npm', ['config', 'list', '--json'], {
        ...own,
        HOME: process.env.HOME,
        npm_config_userconfig: process.env.npm_config_userconfig,
      }),
    );
    const registry = NPM_NETWORK_SETTINGS.flatMap((setting) => {
      const value = [configured[setting] ?? []].flat().join(setting === 'ca' ? '\n\n' : ',');
      return value === '' ? [] : [[`npm_config_${setting.replace('-', '_')}`, value]];
    });
    // Turn off npm's notices, and the network requests behind them.
    const quiet = {
      npm_config_audit: 'false',
      npm_config_fund: 'false',
      npm_config_update_notifier: 'false',
    };
    this.env = { ...own, ...quiet, ...Object.fromEntries(registry), HOME: home };
  }

  /**
   * Runs a program to completion and returns its output.
   * @throws Error with the output if it fails.
   */
  runSync(command: string, args: readonly string[], env = this.env, cwd = this.directory): string {
    const result = spawnSync(command, args, { ...OUTPUT_OPTIONS, cwd, env });
    if (result.status !== 0) {
      const output = result.error?.message ?? `${result.stdout}${result.stderr}`;
      throw new Error(`${command} ${args.join(' ')}: ${output.slice(-4_000)}`);
    }
    return result.stdout.trim();
  }

  /** Like `runSync`, but asynchronous, because this process may have to serve the program's requests. */
  async run(command: string, args: readonly string[], env = this.env, cwd = this.directory): Promise<string> {
    try {
      const { stdout } = await promisify(execFile)(command, args, { ...OUTPUT_OPTIONS, cwd, env });
      return stdout.trim();
    } catch (error) {
      const { message, stdout = '', stderr = '' } = error as Error & { stdout?: string; stderr?: string };
      throw new Error(`${command} ${args.join(' ')}: ${`${stdout}${stderr}`.slice(-4_000) || message}`);
    }
  }

  [Symbol.dispose](): void {
    if (!this.keepDirectory) rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Returns the environment with a folder prepended to its PATH. */
export function withPath(env: NodeJS.ProcessEnv, folder: string): NodeJS.ProcessEnv {
  return { ...env, PATH: [folder, env.PATH].join(delimiter) };
}
