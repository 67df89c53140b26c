import type { Flags } from '@smalti/node/internal';
import type { Command } from 'commander';
import { repeatable } from './client-commands.ts';

/** The commands for backup and recovery. */
export type BackupCommand = 'backup' | 'verify' | 'restore' | 'recover';
type Run = (name: BackupCommand, file: string, flags: Flags) => Promise<void>;

/** The flag with which an offline command reads the configuration of a node. */
export const CONFIG_FLAG = [
  '--config <file>',
  "the node's config file or module, for its plugins and for flags that are not given",
] as const;

/** Adds the commands that create and verify backups, and that bootstrap a cluster from existing data. */
export function addBackupCommands(program: Command, run: Run): void {
  const define = (name: BackupCommand, text: string, what = 'file'): Command => {
    const command = program.command(`${name} <${what}>`).description(text);
    command.option('--json', 'tell it as one JSON document, for programs');
    return command.action((file: string) => run(name, file, command.opts()));
  };

  define('backup', 'Back up everything that a running cluster has acknowledged, to a file or to - (stdout).')
    .option(
      '--http <list>',
      'where nodes serve HTTP, e.g. 127.0.0.1:8001,127.0.0.1:8002; the first that can gives it (default: 127.0.0.1:8001)',
      repeatable(),
    )
    .option('--fresh', 'fail if no new checkpoint can be taken, instead of using an older one with a warning')
    .option(...CONFIG_FLAG)
    .option('--force', 'replace a file of that name')
    .option('--timeout <ms>', 'how long the checkpoint may make no progress (default: 60000)')
    .option('--token-file <file>', 'the file with the token of the nodes (default: SMALTI_TOKEN)')
    .option('--token <token>', 'the token itself, which others on this machine can see')
    .option('--password-file <file>', 'the file with the password of the nodes: the token lets in as well')
    .option('--tls', 'the nodes speak TLS, with certificates that this machine trusts')
    .option('--tls-ca-file <file>', 'the same, with certificates that this authority has signed');
  define('verify', 'Verify a backup offline, from a file or from - (stdin).');
  const restore = define(
    'restore',
    'Create the first node of a new cluster from a backup file or from - (stdin).',
  );
  restore.option('--id <name>', 'the name of the new node, e.g. n1');
  addPlace(restore);
  const recover = define(
    'recover',
    'Make what is left of a group, the directory of one node, the first node of a new one. Says before what may be lost.',
    'directory',
  );
  recover.option('--id <name>', 'the name of the node whose directory it is, and of the new one');
  addPlace(recover)
    .option('--group <id>', 'the id of the old group, if the key it was born with is gone from the key file')
    .option('--dry-run', 'only say what there is, and what may be lost')
    .option('--yes <words>', 'the words that it asks for, for scripts');
}

/** Adds the flags that describe a new node. */
function addPlace(command: Command): Command {
  return command
    .option(...CONFIG_FLAG)
    .option('--data <dir>', 'the directory of the new node: empty, or not there')
    .option('--listen <host:port>', 'where other nodes will reach it, as smalti node is told')
    .option('--advertise <host:port>', 'the address that the others are told (default: as --listen says)')
    .option('--key-file <file>', "the new group's key: a line of 16 bytes or more")
    .option('--network <name>', 'nodes of different networks never meet (default: smalti)');
}
