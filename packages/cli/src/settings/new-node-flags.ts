/**
 * Collects the settings of `smalti restore` and `smalti recover` from the flags, and from what the operator
 * has for `smalti node`.
 */
import { type Environment, type Flags, SettingsSource } from '@smalti/node/internal';
import { pickNodeConfig, withNodeConfig } from './config-module.ts';

const NODE_KEYS = ['id', 'data', 'listen', 'advertise', 'keyFile', 'network', 'group', 'archive'] as const;

/**
 * The new node will get these settings from its config file or environment. They decide which flags the
 * printed start commands need.
 */
export interface ConfiguredSettings {
  readonly network?: string;
  /** The id of the cluster that the settings pin the node to. */
  readonly cluster?: string;
  readonly hasArchive?: true;
  readonly hasHttp?: true;
  readonly hasResp?: true;
  /** True if the nodes dial each other without encryption. `smalti recover` then tries that first. */
  readonly plaintextPeers?: true;
  /** True if the new node may be built in a directory that cannot be locked. */
  readonly allowUnlockedDirectory?: true;
  /** True if other nodes cannot be started with the same config file. */
  readonly isForOneNode?: true;
}

/**
 * Adds the node's configuration to the flags. The `SMALTI_*` variables count only if the command is
 * incomplete without them, so that the variables of another node never change a complete command.
 * @param source the command's argument, if it has one.
 * @param needsKey false for a command that is complete without a key file.
 * @throws UsageError.
 */
export async function newNodeFlags(
  source: string | undefined,
  given: Flags,
  environment: Environment = process.env,
  needsKey = true,
): Promise<Flags> {
  const explicit = await withNodeConfig(given, NODE_KEYS);
  const flags = hasRequiredFlags(source, explicit, needsKey)
    ? explicit
    : await withNodeConfig({ ...given, plugins: explicit.plugins }, NODE_KEYS, environment);
  const usual = configuredSettings(flags, environment);
  return Object.keys(usual).length === 0 ? flags : { ...flags, usual };
}

function hasRequiredFlags(source: string | undefined, flags: Flags, needsKey: boolean): boolean {
  const needed = ['id', ...(needsKey ? ['key-file'] : []), ...(flags['dry-run'] ? [] : ['data', 'listen'])];
  const hasSource = (source ?? flags.archive ?? pickNodeConfig(flags).plugins?.archive) !== undefined;
  return hasSource && needed.every((name) => flags[name] !== undefined);
}

function configuredSettings(flags: Flags, environment: Environment): ConfiguredSettings {
  // The command's own `--cluster` selects a backup, and is no setting of the node.
  const { cluster: _, network: __, ...rest } = flags;
  const source = SettingsSource.fromCommand(rest, { ...environment, SMALTI_CONFIG: undefined });
  const [network, cluster] = [source.raw('network'), source.raw('cluster')];
  const has = (key: 'archive' | 'http' | 'resp' | 'advertise' | 'bootstrap') => Boolean(source.raw(key));
  return {
    ...(typeof network === 'string' ? { network } : {}),
    ...(typeof cluster === 'string' ? { cluster } : {}),
    ...(has('archive') || pickNodeConfig(flags).plugins?.archive ? { hasArchive: true } : {}),
    ...(has('http') ? { hasHttp: true } : {}),
    ...(has('resp') ? { hasResp: true } : {}),
    ...(source.get('plaintextPeers') ? { plaintextPeers: true } : {}),
    ...(source.get('allowUnlockedDirectory') ? { allowUnlockedDirectory: true } : {}),
    ...(flags.config !== undefined && (has('advertise') || has('bootstrap')) ? { isForOneNode: true } : {}),
  };
}
