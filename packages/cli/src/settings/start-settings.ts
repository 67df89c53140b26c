import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  CONFIG_MODULE,
  checkEnvironment,
  checks,
  type Flags,
  readFlag,
  SettingsSource,
  type StartSettings,
  tlsFiles,
  UsageError,
} from '@smalti/node/internal';
import { START_BASE_PORT, START_DATA_DIR } from '../local-cluster/layout.ts';
import { configModuleOf } from './config-module.ts';

/** More nodes on one host would demonstrate nothing new. */
const MAX_NODES = 25;
/** The offset of the peer ports from the base port. */
const HIGHEST_PORT_OFFSET = 2_000;

/** The settings that `smalti start` passes on to its nodes. */
export const START_SETTINGS = [
  'passwordFile',
  'tlsCertFile',
  'tlsKeyFile',
  'tlsOptional',
  'logLevel',
  'config',
] as const;

/** Each node opens these files itself, whether a flag, a variable or the config file names them. */
const SECRET_FILE_SETTINGS = ['passwordFile', 'tlsCertFile', 'tlsKeyFile', 'ticketKeyFile'] as const;
/** These paths name another file in each process, even if the shell has redirected a regular file to them. */
const DESCRIPTOR_PATH_PATTERN = /^\/(?:dev\/stdin$|(?:dev|proc\/self)\/fd\/)/;

/** @throws UsageError naming the flag, what was given, and what to do. */
export function startSettings(flags: Flags): StartSettings {
  const layout = layoutSettings(flags);
  // This check comes first, because reading a pipe may block.
  checkRereadable(sourceWithoutConfig(flags), 'config');
  const source = SettingsSource.fromCommand(flags, process.env);
  for (const key of SECRET_FILE_SETTINGS) checkRereadable(source, key);
  const passwordFile = source.get('passwordFile');
  const config = source.get('config');
  // Report invalid plugins once here, instead of once for each node.
  source.get('plugins');
  const machine = source.get('machine');
  // Each node logs the warnings itself.
  checkEnvironment(process.env, passwordFile !== null || source.get('password') !== undefined);
  return {
    ...layout,
    logLevel: source.get('logLevel'),
    ...(config === undefined ? {} : { config: resolve(config) }),
    ...(machine === undefined ? {} : { machine }),
    passwordFile,
    tls: tlsFiles(source),
  };
}

/** The settings of `smalti start --watch`. The process that loads the config module reads all others. */
export interface WatchSettings {
  /** The absolute path of the config module. */
  readonly config: string;
}

/** @throws UsageError, also for a flag of `start` that no edit of the application can correct. */
export function watchSettings(flags: Flags): WatchSettings {
  const config = configModuleOf(flags);
  if (config === null) {
    const rule = 'needs a JavaScript or TypeScript module to watch: add one, as in --config smalti.config.ts';
    throw new UsageError('--watch', undefined, rule);
  }
  layoutSettings(flags);
  // This only validates `--log-level`, because this process never loads the module.
  sourceWithoutConfig(flags).get('logLevel');
  return { config: resolve(config) };
}

/** Returns the settings of the flags and the environment. An empty object stands for the config file. */
function sourceWithoutConfig(flags: Flags): SettingsSource {
  return SettingsSource.fromCommand({ ...flags, [CONFIG_MODULE]: {} }, process.env);
}

/** @throws UsageError if the setting names a file that the nodes' processes cannot all read. */
function checkRereadable(
  source: SettingsSource,
  key: 'config' | (typeof SECRET_FILE_SETTINGS)[number],
): void {
  const file = source.get(key);
  if (typeof file !== 'string' || !(DESCRIPTOR_PATH_PATTERN.test(file) || isSpecialFile(file))) return;
  const rule =
    'is a pipe, a device or a file descriptor, but each node of smalti start must read the file itself: ' +
    'save the content in a regular file, and give its path';
  throw source.error(key, file, rule);
}

/** Returns false for a directory and for a missing or inaccessible file, which its reader reports. */
function isSpecialFile(file: string): boolean {
  try {
    const stats = statSync(file);
    return !stats.isFile() && !stats.isDirectory();
  } catch {
    return false;
  }
}

function layoutSettings(flags: Flags): Pick<StartSettings, 'nodes' | 'basePort' | 'data' | 'fresh'> {
  const nodes = readFlag<number | null>(flags, 'nodes', checks.wholeNumber(1, MAX_NODES), null);
  const highest = 65_535 - HIGHEST_PORT_OFFSET - (nodes ?? MAX_NODES);
  const basePort = readFlag(flags, 'base-port', checks.wholeNumber(1, highest), START_BASE_PORT);
  return {
    nodes,
    basePort,
    data: resolve(readFlag(flags, 'data', checks.path, START_DATA_DIR)),
    fresh: readFlag(flags, 'fresh', checks.flag, false),
  };
}
