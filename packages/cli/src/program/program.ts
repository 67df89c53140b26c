import {
  type Flags,
  type GroupKeys,
  NO_KEY,
  nodeSettings,
  type ProcessSettings,
  readKeyFile,
  type StartSettings,
} from '@smalti/node/internal';
import { CommanderError } from 'commander';
import { type AdminSettings, adminSettings } from '../settings/admin-settings.ts';
import {
  type BackupSettings,
  backupSettings,
  type DumpSettings,
  dumpSettings,
  type ForgetSettings,
  forgetSettings,
  type RecoverSettings,
  type RestoreSettings,
  recoverSettings,
  restoreSettings,
  type VerifySettings,
  verifySettings,
} from '../settings/backup-settings.ts';
import { type BenchSettings, benchSettings } from '../settings/bench-settings.ts';
import {
  configModuleOf,
  fatalErrorLine,
  withConfigModule,
  withNodeConfig,
} from '../settings/config-module.ts';
import { type CopySettings, copySettings } from '../settings/copy-settings.ts';
import { type DoctorSettings, doctorSettings } from '../settings/doctor-settings.ts';
import { newNodeFlags } from '../settings/new-node-flags.ts';
import { startSettings, type WatchSettings, watchSettings } from '../settings/start-settings.ts';
import { ExitCode, exitCodeOf, type Output } from '../terminal/output.ts';
import type { BackupCommand } from './backup-commands.ts';
import { build } from './build-program.ts';

/** The implementations of the commands, called with validated settings. Each returns the exit code. */
export interface Actions {
  node(settings: ProcessSettings, keys: GroupKeys): Promise<number>;
  start(settings: StartSettings): Promise<number>;
  /** Runs `start --watch`. */
  watch(settings: WatchSettings): Promise<number>;
  /** Runs an operator's command against a running group. */
  admin(settings: AdminSettings): Promise<number>;
  bench(settings: BenchSettings): Promise<number>;
  copy(settings: CopySettings): Promise<number>;
  doctor(settings: DoctorSettings): Promise<number>;
  backup(settings: BackupSettings): Promise<number>;
  dump(settings: DumpSettings): Promise<number>;
  verify(settings: VerifySettings): Promise<number>;
  restore(settings: RestoreSettings, keys: GroupKeys): Promise<number>;
  recover(settings: RecoverSettings, keys: GroupKeys): Promise<number>;
  forget(settings: ForgetSettings): Promise<number>;
}

/**
 * Runs the command that the arguments name, and returns the exit code. Never throws.
 * @param presets are added to the flags of the commands that read a node's configuration.
 */
export async function runProgram(
  args: readonly string[],
  actions: Actions,
  output: Output,
  presets: Flags = {},
): Promise<number> {
  let code: number = ExitCode.done;
  const reserveOutput = (flags: Flags) => output.reserve?.(configModuleOf(flags) !== null);
  const program = build(args, output, {
    node: async (flags) => {
      const settings = await nodeSettings(await withConfigModule({ ...presets, ...flags }));
      code = await actions.node(settings, readKeyFile(settings.keyFile));
    },
    start: async (flags) => {
      if (flags.watch === true) code = await actions.watch(watchSettings(flags));
      else code = await actions.start(startSettings(await withConfigModule({ ...presets, ...flags })));
    },
    admin: async (name, words, flags) => {
      code = await actions.admin(adminSettings(name, words, flags));
    },
    bench: async (flags) => {
      code = await actions.bench(benchSettings(flags));
    },
    copy: async (direction, url, flags) => {
      code = await actions.copy(copySettings(direction, url, flags));
    },
    doctor: async (path, flags) => {
      await reserveOutput(flags);
      code = await actions.doctor(doctorSettings(path, await withNodeConfig({ ...presets, ...flags }, [])));
    },
    backup: async (name, file, flags) => {
      await reserveOutput(flags);
      code = await runBackupCommand(name, file, { ...presets, ...flags }, actions);
    },
  });
  try {
    await program.parseAsync(args, { from: 'user' });
    return code;
  } catch (error) {
    // Commander throws after printing the help or the version, and after reporting a usage error.
    if (error instanceof CommanderError) return error.exitCode === 0 ? ExitCode.done : ExitCode.usage;
    output.error(fatalErrorLine(error));
    return exitCodeOf(error);
  }
}

async function runBackupCommand(
  name: BackupCommand,
  file: string,
  given: Flags,
  actions: Actions,
): Promise<number> {
  if (name === 'backup') return actions.backup(backupSettings(file, await withNodeConfig(given, ['http'])));
  if (name === 'dump') {
    const sourceKey = given.from === undefined ? 'http' : 'archive';
    return actions.dump(dumpSettings(file, await withNodeConfig(given, [sourceKey])));
  }
  if (name === 'verify')
    return actions.verify(verifySettings(file, await withNodeConfig(given, ['archive'])));
  if (name === 'forget')
    return actions.forget(forgetSettings(file, await withNodeConfig(given, ['archive'])));
  const flags = await newNodeFlags(file, given, process.env, name === 'recover' || given.group === undefined);
  if (name === 'recover') {
    const settings = recoverSettings(file, flags);
    return actions.recover(settings, readKeyFile(settings.keyFile));
  }
  // The setting `group` of a configuration names the old group, and must not name the new one.
  const settings = restoreSettings(file, { ...flags, group: given.group });
  const { keyFile } = settings;
  return actions.restore(settings, keyFile === '' ? NO_KEY : readKeyFile(keyFile));
}
