import { SmaltiError } from '@smalti/core';
import {
  defaultTextOf,
  type Flags,
  type GroupKeys,
  NO_KEY,
  nodeSettings,
  oddWordIn,
  type ProcessSettings,
  readKeyFile,
  SETTING_ROWS,
  SETTINGS,
  type Setting,
  type SettingKey,
  type StartSettings,
  VERSION,
  withoutSecrets,
} from '@smalti/node/internal';
import { Command, CommanderError } from 'commander';
import { type ClientCommand, type ClientSettings, clientSettings } from '../settings/admin-settings.ts';
import {
  type BackupSettings,
  backupSettings,
  type RecoverSettings,
  type RestoreSettings,
  recoverSettings,
  restoreSettings,
  type VerifySettings,
  verifySettings,
} from '../settings/backup-settings.ts';
import { type BenchSettings, benchSettings } from '../settings/bench-settings.ts';
import { dashed, withConfigModule, withNodeConfig } from '../settings/config-module.ts';
import { type CopySettings, copySettings } from '../settings/copy-settings.ts';
import { type DoctorSettings, doctorSettings } from '../settings/doctor-settings.ts';
import { newNodeFlags } from '../settings/new-node-flags.ts';
import { START_SETTINGS, startSettings } from '../settings/start-settings.ts';
import { ExitCode } from '../terminal/output.ts';
import type { LastLine } from '../terminal/status-line.ts';
import { addBenchCommand, addClientCommands, addCopyCommands, repeatable } from './admin-commands.ts';
import { addBackupCommands, type BackupCommand, CONFIG_FLAG } from './backup-commands.ts';
import { completionOf } from './completion/completion-of.ts';
import { addTicketCommand, ticketOf } from './ticket-command.ts';

/** The implementations of the commands, called with validated settings. Each returns the exit code. */
export interface Actions {
  node(settings: ProcessSettings, keys: GroupKeys): Promise<number>;
  start(settings: StartSettings): Promise<number>;
  /** Runs an operator's command against a running group. */
  client(settings: ClientSettings): Promise<number>;
  bench(settings: BenchSettings): Promise<number>;
  copy(settings: CopySettings): Promise<number>;
  doctor(settings: DoctorSettings): Promise<number>;
  backup(settings: BackupSettings): Promise<number>;
  verify(settings: VerifySettings): Promise<number>;
  restore(settings: RestoreSettings, keys: GroupKeys): Promise<number>;
  recover(settings: RecoverSettings, keys: GroupKeys): Promise<number>;
}

/** The program's output streams. */
export interface Output {
  /** Writes whole lines to standard output. */
  out(text: string): void;
  /** Writes whole lines to standard error. */
  error(text: string): void;
  /** The status line of an interactive terminal; undefined if there is none. */
  readonly lastLine?: LastLine | undefined;
}

/** Runs the command that the arguments name, and returns the exit code. Never throws. */
export async function runProgram(args: readonly string[], actions: Actions, output: Output): Promise<number> {
  let code: number = ExitCode.done;
  const program = build(args, output, {
    node: async (flags) => {
      const settings = nodeSettings(await withConfigModule(flags));
      code = await actions.node(settings, readKeyFile(settings.keyFile));
    },
    start: async (flags) => {
      code = await actions.start(startSettings(await withConfigModule(flags)));
    },
    client: async (name, words, flags) => {
      code = await actions.client(clientSettings(name, words, flags));
    },
    bench: async (flags) => {
      code = await actions.bench(benchSettings(flags));
    },
    copy: async (direction, url, flags) => {
      code = await actions.copy(copySettings(direction, url, flags));
    },
    doctor: async (path, flags) => {
      code = await actions.doctor(doctorSettings(path, await withNodeConfig(flags, [])));
    },
    backup: async (name, file, flags) => {
      code = await runBackupCommand(name, file, flags, actions);
    },
  });
  try {
    await program.parseAsync(args, { from: 'user' });
    return code;
  } catch (error) {
    // Commander throws after printing the help or the version, and after reporting a usage error.
    if (error instanceof CommanderError) return error.exitCode === 0 ? ExitCode.done : ExitCode.usage;
    output.error(errorLine(error));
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
  if (name === 'verify')
    return actions.verify(verifySettings(file, await withNodeConfig(given, ['archive'])));
  const flags = await newNodeFlags(file, given);
  if (name === 'recover') {
    const settings = recoverSettings(file, flags);
    return actions.recover(settings, readKeyFile(settings.keyFile));
  }
  const settings = restoreSettings(file, flags);
  const { keyFile } = settings;
  return actions.restore(settings, keyFile === '' ? NO_KEY : readKeyFile(keyFile));
}

/**
 * Returns the exit code for a fatal error. Supervisors do not restart a process that exits with `ExitCode.usage`, so a temporary
 * condition never gets that code.
 */
export function exitCodeOf(error: unknown): number {
  const isUsage = error instanceof SmaltiError && error.code === 'BAD_OPTION' && !error.retryable;
  return isUsage ? ExitCode.usage : ExitCode.failed;
}

/** Formats an error as one line: `smalti: CODE …`. */
export function errorLine(error: unknown): string {
  const message = (error instanceof Error ? error.message : String(error)).replace(/\s*\n\s*/g, ' ');
  return `smalti: ${error instanceof SmaltiError ? error.code : 'INTERNAL'} ${message}\n`;
}

type Run = (flags: Flags) => Promise<void>;

interface Runs {
  readonly node: Run;
  readonly start: Run;
  readonly bench: Run;
  copy(direction: CopySettings['direction'], url: string, flags: Flags): Promise<void>;
  doctor(path: string, flags: Flags): Promise<void>;
  client(name: ClientCommand['name'], words: readonly string[], flags: Flags): Promise<void>;
  backup(name: BackupCommand, file: string, flags: Flags): Promise<void>;
}

/** Builds the program with all its commands and flags. */
export function build(args: readonly string[], output: Output, run: Runs): Command {
  const program: Command = new Command('smalti')
    .description('A replicated key-value server that speaks the Redis protocol and HTTP.')
    .version(VERSION)
    .showSuggestionAfterError(true)
    .configureOutput({
      writeOut: (text) => output.out(text),
      writeErr: (text) => output.error(text),
      outputError: (text, write) => {
        const line = args
          .reduce((shown, arg) => shown.split(arg).join(withoutSecrets(arg)), text)
          .trim()
          .replace(/^error: /, '')
          .replace(/\.$/, '')
          .replace(/\s*\n\s*/g, ' ');
        // "Unknown option" does not help a user whose flag looks right, so point out any hard-to-see characters.
        const odd = oddWordIn(args);
        const hint = odd === null ? '' : `; in ${JSON.stringify(odd.word)}: ${odd.why}`;
        const command = program.commands.some((each) => each.name() === args[0]) ? `${args[0]} ` : '';
        write(`smalti: BAD_OPTION ${line.replaceAll('\r', '')}${hint}; see smalti ${command}--help\n`);
      },
    })
    .exitOverride();

  // Commander only collects the values. They are checked later, together with the environment and the config file.
  const node = program
    .command('node')
    .description(
      'Run one node of a group in this process. Each flag can also be set by a variable: --key-file by SMALTI_KEY_FILE.',
    );
  addSettings(
    node,
    SETTING_ROWS.map(([key]) => key),
  ).action((options: Flags) => run.node(byFlag(options)));

  const start = program
    .command('start')
    .description('Run a local cluster, with one process per node, until Ctrl-C.')
    .option('--nodes <count>', 'number of nodes (default: as many as the directory has, or 3)')
    .option('--base-port <port>', 'Redis protocol on port+i, HTTP on port+1000+i (default: 7000)')
    .option('--data <dir>', 'the directory for all data and logs (default: .smalti)')
    .option('--fresh', 'start over: delete only what an earlier start created in the directory');
  addSettings(start, START_SETTINGS).action((options: Flags) => run.start(byFlag(options)));
  addClientCommands(program, (name, words, options) => run.client(name, words, byFlag(options)));
  addBenchCommand(program, (options) => run.bench(byFlag(options)));
  addBackupCommands(program, (name, file, options) => run.backup(name, file, byFlag(options)));
  addCopyCommands(program, (direction, url, options) => run.copy(direction, url, byFlag(options)));
  addTicketCommand(program, async (options) => output.out(`${await ticketOf(byFlag(options))}\n`));
  program
    .command('doctor <path>')
    .description(
      'Inspect a data directory or a backup, and check its integrity. Read-only, and safe while a node is running.',
    )
    .option('--json', 'print JSON')
    .option(...CONFIG_FLAG)
    .action((path: string, options: Flags) => run.doctor(path, byFlag(options)));
  program
    .command('completion <shell>')
    .description('Print a completion script for bash, zsh or fish: source <(smalti completion bash)')
    .action((shell: string) => output.out(completionOf(program, shell)));
  return program;
}

/** Adds the flags of these settings to a command. */
function addSettings(command: Command, keys: readonly SettingKey[]): Command {
  for (const key of keys) {
    const setting: Setting = SETTINGS[key];
    if (setting.flag === undefined) continue;
    const { placeholder, combine } = setting.type;
    const byDefault = defaultTextOf(setting);
    const flag = placeholder === undefined ? `--${setting.flag}` : `--${setting.flag} <${placeholder}>`;
    const sentence = setting.help.replace(/^./, (letter) => letter.toLowerCase()).replace(/\.$/, '');
    const help = byDefault === undefined ? sentence : `${sentence} (default: ${byDefault})`;
    if (combine === undefined) command.option(flag, help);
    else command.option(flag, help, repeatable(combine));
  }
  return command;
}

/** Converts Commander's option names to flag names: `keyFile` is spelled `key-file` on the command line and in the config file. */
function byFlag(options: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [dashed(name), value]));
}
