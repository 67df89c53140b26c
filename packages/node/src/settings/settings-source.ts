import { checkOptions } from '@smalti/core-internal';
import { isBuiltInPlugin } from '../plugins/kinds.ts';
import { readConfig } from './config-file.ts';
import type { Environment } from './environment.ts';
import { checked, type Flags } from './flag-values.ts';
import {
  fileKeyOf,
  SETTING_ROWS,
  SETTINGS,
  type Setting,
  type SettingKey,
  type SettingsOrigin,
  type SettingValues,
  settingName,
  type ValueType,
  variableOf,
} from './schema.ts';
import { UsageError } from './usage-error.ts';

/** The key under which the CLI adds the default export of a config module to the flags. */
export const CONFIG_MODULE = 'config module';
/** The key under which the CLI adds the plugins of `runCommand` to the flags. */
export const PROGRAM_PLUGINS = 'program plugins';

/** Returns true unless the transport is absent or the built-in one, whose addresses are `host:port`. */
export function isTransportPlugin(transport: unknown): boolean {
  return transport != null && !isBuiltInPlugin(transport);
}

/** A value as it was given. */
interface RawValue {
  readonly value: unknown;
  /** Names the place where the value, or one of its fields, was given. */
  where(field?: string): string;
}

/** Reads and checks the settings of the schema, either from a command or from the options of a program. */
export class SettingsSource implements SettingsOrigin {
  readonly origin: 'flags' | 'options';
  readonly #findRawValue: (setting: Setting) => RawValue | undefined;
  /** The lowest layer of the setting `plugins`. */
  readonly #programPlugins: unknown;
  /** Each setting is checked once, because a check can create a plugin. */
  readonly #values = new Map<SettingKey, unknown>();

  private constructor(
    origin: 'flags' | 'options',
    find: (setting: Setting) => RawValue | undefined,
    flags: Flags = {},
  ) {
    this.origin = origin;
    this.#programPlugins = flags[PROGRAM_PLUGINS];
    this.#findRawValue = find;
  }

  /**
   * Flags override environment variables, which override the config file. That file overrides the program's
   * plugins, separately for each kind.
   * @throws UsageError if that file is invalid.
   */
  static fromCommand(flags: Flags, environment: Environment): SettingsSource {
    const find = (setting: Setting) => findInFlags(flags, setting) ?? findInEnvironment(environment, setting);
    const named = find(SETTINGS.config);
    if (named === undefined) return new SettingsSource('flags', find, flags);
    const file = checked(named.where(), named.value, SETTINGS.config.type.check);
    const inFile = configFileLookup(file, (flags[CONFIG_MODULE] as Flags | undefined) ?? readConfig(file));
    return new SettingsSource('flags', (setting) => find(setting) ?? inFile(setting), flags);
  }

  /**
   * @param accepts selects the settings that the caller takes as options.
   * @throws SmaltiError `BAD_OPTION` for any other option.
   */
  static fromOptions(options: object): SettingsSource {
    const paths = SETTING_ROWS.flatMap(([, row]) => (row.option ? [row.option.split('.')] : []));
    checkOptions('', options, nameSet(paths.map(([name]) => name)));
    for (const [parent = '', field] of paths) {
      const nested: unknown = Reflect.get(options, parent);
      if (field === undefined || isUnset(nested)) continue;
      const fields = paths.filter(([name]) => name === parent).map(([, each]) => each);
      checkOptions(parent, nested as object, nameSet(fields));
    }
    return new SettingsSource('options', (setting) => findInOptions(options, setting));
  }

  /** Names the place where a setting, or one of its fields, was given. */
  where(key: SettingKey, field?: string): string {
    return this.#findRawValue(SETTINGS[key])?.where(field) ?? settingName(this, key);
  }

  /** Returns the value as it was given, unchecked. */
  raw(key: SettingKey): unknown {
    return this.#findRawValue(SETTINGS[key])?.value;
  }

  /** @throws UsageError. */
  get<Key extends SettingKey>(key: Key): SettingValues[Key] {
    if (!this.#values.has(key)) {
      const setting: Setting = SETTINGS[key];
      const given = this.#findRawValue(setting);
      const type = (this.origin === 'options' ? setting.optionType : undefined) ?? setting.type;
      const value = given === undefined ? setting.default : this.#parse(given, type, setting);
      this.#values.set(
        key,
        key === 'plugins' ? { ...this.#parseProgramPlugins(), ...(value as object) } : value,
      );
    }
    return this.#values.get(key) as SettingValues[Key];
  }

  /** @throws UsageError with `advice` if the setting was not given. */
  require<Key extends SettingKey>(key: Key, advice: string): NonNullable<SettingValues[Key]> {
    const value = this.get(key);
    if (value === undefined || value === null) throw this.error(key, undefined, `is missing: ${advice}`);
    return value;
  }

  /**
   * Returns every setting that was given or has a default.
   * @throws UsageError.
   */
  values(): SettingValues {
    const entries = SETTING_ROWS.map(([key]) => [key, this.get(key)]);
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  }

  error(key: SettingKey, value: unknown, rule: string): UsageError {
    return new UsageError(this.where(key), value, rule);
  }

  #parseProgramPlugins(): object {
    if (this.#programPlugins === undefined) return {};
    const where = (field?: string) => `${pathOf('plugins', field)} of runCommand`;
    return this.#parse(
      { value: this.#programPlugins, where },
      SETTINGS.plugins.type,
      SETTINGS.plugins,
    ) as object;
  }

  get #hasTransportPlugin(): boolean {
    return isTransportPlugin(this.get('plugins')?.transport);
  }

  #parse(
    { value, where }: RawValue,
    { check, pluginCheck, fields }: ValueType,
    { secret }: Setting,
  ): unknown {
    const parsed = checked(
      where(),
      value,
      pluginCheck && this.#hasTransportPlugin ? pluginCheck : check,
      secret,
    );
    if (fields === undefined || parsed === null) return parsed;
    if (this.origin === 'options') checkOptions(where(), parsed as object, nameSet(Object.keys(fields)));
    const entries = Object.entries(parsed as object).flatMap(([field, each]: [string, unknown]) => {
      const checkField = Object.hasOwn(fields, field) ? fields[field] : undefined;
      if (checkField === undefined) throw unknownKeyError(where(field), field, Object.keys(fields));
      return each === undefined || (this.origin === 'options' && isUnset(each))
        ? []
        : [[field, checked(where(field), each, checkField)]];
    });
    return Object.fromEntries(entries);
  }
}

function findInFlags(flags: Flags, { flag }: Setting): RawValue | undefined {
  const value = flag === undefined ? undefined : flags[flag];
  return value === undefined ? undefined : { value, where: () => `--${flag}` };
}

/** An empty variable counts as unset. `checkEnvironment` reports it. */
function findInEnvironment(environment: Environment, setting: Setting): RawValue | undefined {
  const variable = variableOf(setting);
  if (variable === undefined || !environment[variable]) return undefined;
  return { value: environment[variable], where: () => variable };
}

function configFileLookup(file: string, config: Flags): (setting: Setting) => RawValue | undefined {
  const known = SETTING_ROWS.flatMap(([, setting]) => fileKeyOf(setting) ?? []);
  for (const key of Object.keys(config)) {
    if (!known.includes(key)) throw unknownKeyError(`"${key}" in ${file}`, key, known);
  }
  return (setting) => {
    const key = fileKeyOf(setting);
    if (key === undefined || !Object.hasOwn(config, key)) return undefined;
    return { value: config[key], where: (field) => `"${pathOf(key, field)}" in ${file}` };
  };
}

function findInOptions(options: object, { option, type, default: byDefault }: Setting): RawValue | undefined {
  if (option === undefined) return undefined;
  const value = option
    .split('.')
    .reduce<unknown>((parent, name) => Reflect.get(Object(parent), name), options);
  const isEmptyList =
    Array.isArray(byDefault) && (value === '' || (Array.isArray(value) && value.length === 0));
  if (isEmptyList || (isUnset(value) && !(value === false && type.ts === 'boolean'))) return undefined;
  return { value, where: (field) => pathOf(option, field) };
}

/** Programs leave an option out by writing `undefined`, `null` or `condition && value`. */
function isUnset(value: unknown): boolean {
  return value === undefined || value === null || value === false;
}

function pathOf(name: string, field: string | undefined): string {
  return field === undefined ? name : `${name}.${field}`;
}

function nameSet(names: readonly (string | undefined)[]): Record<string, true> {
  return Object.fromEntries(names.map((name) => [name, true]));
}

/** Suggests `key-file` for `keyFile` and `key_file`. */
function unknownKeyError(where: string, key: string, known: readonly string[]): UsageError {
  const letters = (word: string): string => word.replaceAll(/[^A-Za-z0-9]/g, '').toLowerCase();
  const meant = known.find((word) => letters(word) === letters(key));
  const advice = meant === undefined ? '' : `write it as "${meant}"; `;
  return new UsageError(where, undefined, `is unknown; ${advice}expected one of ${known.join(', ')}`);
}
