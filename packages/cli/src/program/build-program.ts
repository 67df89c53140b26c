import {
  durationWarning,
  type Flags,
  findMistypedArgument,
  formatDefault,
  SETTING_ROWS,
  SETTINGS,
  type Setting,
  type SettingKey,
  VERSION,
  withoutSecrets,
} from '@smalti/node/internal';
import { Command } from 'commander';
import type { AdminCommand } from '../settings/admin-settings.ts';
import { toKebabCase } from '../settings/config-module.ts';
import type { CopySettings } from '../settings/copy-settings.ts';
import { START_SETTINGS } from '../settings/start-settings.ts';
import type { Output } from '../terminal/output.ts';
import { addBackupCommands, type BackupCommand, CONFIG_FLAG } from './backup-commands.ts';
import { addAdminCommands, addBenchCommand, addCopyCommands, repeatable } from './cluster-commands.ts';
import { completionScript } from './completion/completion-script.ts';
import { addTicketCommand, issueFromFlags } from './ticket-command.ts';

type CommandHandler = (flags: Flags) => Promise<void>;

interface CommandHandlers {
  readonly node: CommandHandler;
  readonly start: CommandHandler;
  readonly bench: CommandHandler;
  copy(direction: CopySettings['direction'], url: string, flags: Flags): Promise<void>;
  doctor(path: string, flags: Flags): Promise<void>;
  admin(name: AdminCommand['name'], words: readonly string[], flags: Flags): Promise<void>;
  backup(name: BackupCommand, file: string, flags: Flags): Promise<void>;
}

/** Builds the program with all its commands and flags. */
export function build(args: readonly string[], output: Output, run: CommandHandlers): Command {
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
        // "Unknown option" does not help a user whose flag looks right, so point out any hard-to-see
        // characters.
        const odd = findMistypedArgument(args);
        const hint = odd === null ? '' : `; in ${JSON.stringify(odd.word)}: ${odd.why}`;
        const command = program.commands.some((each) => each.name() === args[0]) ? `${args[0]} ` : '';
        write(`smalti: BAD_OPTION ${line.replaceAll('\r', '')}${hint}; see smalti ${command}--help\n`);
      },
    })
    .exitOverride();
  // Commander would take a descending field such as -Votes for the flag -V.
  if (args.some((arg) => /^-V./.test(arg))) program.enablePositionalOptions();

  // Commander only collects the values. They are checked later, together with the environment and the config
  // file.
  const node = program
    .command('node')
    .description(
      'Run one node of a group in this process. Each flag can also be set by a variable: --key-file by SMALTI_KEY_FILE.',
    );
  addSettingFlags(
    node,
    SETTING_ROWS.map(([key]) => key),
  ).action((options: Flags) => run.node(toFlagNames(options)));

  const warn = (warning: string): void => output.error(`warning: ${warning}\n`);
  program.hook('preAction', (_, command) => {
    // A node logs its own warnings about durations, which also cover its variables and its config file.
    for (const warning of command === node ? repeatedFlagWarnings(args) : durationWarnings(command))
      warn(warning);
  });

  const start = program
    .command('start')
    .description('Run a local cluster, with one process per node, until Ctrl-C.')
    .option(
      '--nodes <count>',
      'number of nodes (default: as many as the directory has, or 3 for a new cluster)',
    )
    .option(
      '--base-port <port>',
      'node i (from 1) serves the Redis protocol on port+i, and HTTP on port+1000+i (default: 7000)',
    )
    .option('--data <dir>', 'the directory for all data and logs (default: .smalti)')
    .option(
      '--fresh',
      'start over: first delete the files that an earlier smalti start created in the directory, and no others',
    )
    .option(
      '--watch',
      "restart the nodes after each edit of the config module or its imports, and print the application's output",
    );
  addSettingFlags(start, START_SETTINGS).action((options: Flags) => run.start(toFlagNames(options)));
  addAdminCommands(program, (name, words, options) => run.admin(name, words, toFlagNames(options)));
  addBenchCommand(program, (options) => run.bench(toFlagNames(options)));
  addBackupCommands(program, (name, file, options) => run.backup(name, file, toFlagNames(options)));
  addCopyCommands(program, (direction, url, options) => run.copy(direction, url, toFlagNames(options)));
  addTicketCommand(program, async (options) =>
    output.out(`${await issueFromFlags(toFlagNames(options), warn)}\n`),
  );
  program
    .command('doctor <path>')
    .description(
      'Inspect a data directory or a backup, and check its integrity. Read-only, and safe while a node is running.',
    )
    .option('--json', 'print JSON')
    .option(...CONFIG_FLAG)
    .action((path: string, options: Flags) => run.doctor(path, toFlagNames(options)));
  program
    .command('completion <shell>')
    .description('Print a completion script for bash, zsh or fish: source <(smalti completion bash)')
    .action((shell: string) => output.out(completionScript(program, shell)));
  return program;
}

/**
 * Unlike lists of addresses, these lists are not combined: a command that overrides the origins must not
 * admit the earlier ones too.
 */
function repeatedFlagWarnings(args: readonly string[]): string[] {
  return [SETTINGS.allowedOrigins, SETTINGS.sentinelNames]
    .filter(({ flag }) => args.filter((arg) => arg.split('=')[0] === `--${flag}`).length > 1)
    .map(({ flag }) => `--${flag} is repeated, and only its last value counts: give one list with commas`);
}

function durationWarnings(command: Command): string[] {
  return command.options
    .filter(({ flags }) => /<(?:ms|duration)>$/.test(flags))
    .flatMap(
      (option) => durationWarning(`--${option.name()}`, command.getOptionValue(option.attributeName())) ?? [],
    );
}

/** Adds the flags of these settings to a command. */
function addSettingFlags(command: Command, keys: readonly SettingKey[]): Command {
  for (const key of keys) {
    const setting: Setting = SETTINGS[key];
    if (setting.flag === undefined) continue;
    const { placeholder, combine } = setting.type;
    const byDefault = formatDefault(setting);
    const flag = placeholder === undefined ? `--${setting.flag}` : `--${setting.flag} <${placeholder}>`;
    const sentence = setting.help.replace(/^./, (letter) => letter.toLowerCase()).replace(/\.$/, '');
    const help = byDefault === undefined ? sentence : `${sentence} (default: ${byDefault})`;
    if (combine === undefined) command.option(flag, help);
    else command.option(flag, help, repeatable(combine));
  }
  return command;
}

/**
 * Converts Commander's option names to flag names: `keyFile` is spelled `key-file` on the command line and in
 * the config file.
 */
function toFlagNames(options: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [toKebabCase(name), value]));
}
