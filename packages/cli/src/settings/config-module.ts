import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import {
  CONFIG_MODULE,
  type Environment,
  type Flags,
  type MachineFactory,
  type MachineOpener,
  type Plugins,
  PROGRAM_PLUGINS,
  SettingsSource,
  UsageError,
} from '@smalti/node/internal';
import { MODULE_FILE_PATTERN } from '../launch/compile-cache.ts';
import { errorLine } from '../terminal/output.ts';
import { importErrorLocation, stackLocation } from './error-location.ts';

/** The frames that a stack keeps during the import. A library's own frames can fill the default of 10. */
const IMPORT_STACK_FRAMES = 100;

/** True once this process runs code of an application. */
let hasConfigModule = false;

/** Returns the path of the config module that `--config` or `SMALTI_CONFIG` names, or null. */
export function configModuleOf(flags: Flags, environment: Environment = process.env): string | null {
  const file = flags.config ?? environment.SMALTI_CONFIG;
  return typeof file === 'string' && MODULE_FILE_PATTERN.test(file) ? file : null;
}

/**
 * Imports the config module that `--config` or `SMALTI_CONFIG` names, and returns the flags with the module's
 * default export added. A JSON file is left to `SettingsSource`.
 * @throws UsageError.
 */
export async function withConfigModule(flags: Flags, environment: Environment = process.env): Promise<Flags> {
  const file = configModuleOf(flags, environment);
  if (file === null) return flags;
  const where = flags.config === undefined ? 'SMALTI_CONFIG' : '--config';
  if (!existsSync(file)) throw new UsageError(where, file, `is not found in ${process.cwd()}`);
  const config = await importDefault(file).catch((error: unknown) => {
    throw new UsageError(where, file, `cannot be imported: ${describeImportError(error, file)}`);
  });
  if (typeof config !== 'object' || config === null || Array.isArray(config)) {
    const rule = 'must have an object as its default export: export default { machine, plugins }';
    throw new UsageError(where, file, rule);
  }
  // A module may write `keyFile` for `key-file`.
  const entries = Object.entries(config).filter(([, value]) => value !== undefined);
  const values = Object.fromEntries(entries.map(([key, value]) => [toKebabCase(key), value]));
  return { ...flags, config: file, [CONFIG_MODULE]: values };
}

async function importDefault(file: string): Promise<unknown> {
  hasConfigModule = true;
  const { stackTraceLimit } = Error;
  // `Reflect.set` does not throw under `--frozen-intrinsics`.
  Reflect.set(Error, 'stackTraceLimit', Math.max(stackTraceLimit, IMPORT_STACK_FRAMES));
  try {
    return await (await import(pathToFileURL(resolve(file)).href)).default;
  } finally {
    // Keep a limit that the application has set.
    if (Error.stackTraceLimit === IMPORT_STACK_FRAMES) Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

function describeImportError(error: unknown, file: string): string {
  if (!(error instanceof Error))
    return `the application threw ${describeThrownValue(error)}. Throw an Error instead, which records its file and line`;
  const location = importErrorLocation(error, realpathSync(file));
  const advice = /Cannot find (package|module) '[@a-z][^':]*'/.test(error.message)
    ? '. Install the package in the project of that module; docs/services/running.md has the recipe for an image'
    : '';
  return `${String(error)}${location === null ? '' : ` (at ${location})`}${advice}`;
}

/** Leaves out the other properties of an object, which can hold secrets such as a request's headers. */
function describeThrownValue(value: unknown): string {
  if (Object(value) !== value) return inspect(value);
  const { message } = Object(value);
  return typeof message === 'string' ? message : 'an object';
}

/**
 * Formats a command's fatal error. If a function of the config module has thrown it, such as that of a
 * machine or a plugin, the line ends with its file and line.
 */
export function fatalErrorLine(error: unknown): string {
  const location = hasConfigModule ? stackLocation(error instanceof UsageError ? error.cause : error) : null;
  return location === null ? errorLine(error) : `${errorLine(error).trimEnd()} (at ${location})\n`;
}

type NodeKey = 'id' | 'data' | 'listen' | 'advertise' | 'keyFile' | 'network' | 'group' | 'http' | 'archive';

/**
 * Returns the flags of an offline command, with values added from a node's configuration: the plugins, the
 * state machine, and the settings in `keys`.
 * @param environment the variables that count as part of that configuration. Default: none.
 * @throws UsageError.
 */
export async function withNodeConfig(
  given: Flags,
  keys: readonly NodeKey[],
  environment?: Environment,
): Promise<Flags> {
  const flags = await withConfigModule(given);
  if ((flags.config ?? flags[PROGRAM_PLUGINS] ?? environment) === undefined) return flags;
  const source = SettingsSource.fromCommand(flags, environment ?? {});
  const settings = [...keys, 'config' as const].map((key) => [toKebabCase(key), source.raw(key)]);
  return {
    ...Object.fromEntries(settings),
    ...flags,
    // The check creates the plugins that are given as functions, so the result of an earlier call is kept.
    plugins: flags.plugins ?? source.get('plugins'),
    machine: source.get('machine'),
  };
}

/** The node settings that a command needs to open a data directory. */
export interface NodeConfig {
  readonly plugins?: Plugins;
  readonly machine?: MachineFactory | MachineOpener;
  /** The file that these settings come from. */
  readonly config?: string;
}

/** @param flags the result of {@link withNodeConfig}, which has checked these values. */
export function pickNodeConfig({ plugins, machine, config }: Flags): NodeConfig {
  return {
    ...(plugins === undefined ? {} : { plugins: plugins as Plugins }),
    ...(machine === undefined ? {} : { machine: machine as MachineFactory | MachineOpener }),
    ...(typeof config === 'string' ? { config } : {}),
  };
}

/** Converts `keyFile` to `key-file`. */
export function toKebabCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}
