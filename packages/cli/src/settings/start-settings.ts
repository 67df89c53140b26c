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

/** @throws UsageError naming the flag, what was given, and what to do. */
export function startSettings(flags: Flags): StartSettings {
  const layout = layoutSettings(flags);
  const source = SettingsSource.fromCommand(flags, process.env);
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
  // This only validates `--log-level`. The empty object stands for the module, which this process never
  // loads.
  SettingsSource.fromCommand({ ...flags, [CONFIG_MODULE]: {} }, process.env).get('logLevel');
  return { config: resolve(config) };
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
