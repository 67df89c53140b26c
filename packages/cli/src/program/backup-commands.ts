import type { Flags } from '@smalti/node/internal';
import type { Command } from 'commander';
import { repeatable } from './cluster-commands.ts';

/** The commands for backup and recovery. */
export type BackupCommand = 'backup' | 'dump' | 'verify' | 'restore' | 'recover' | 'forget';
type RunBackupCommand = (name: BackupCommand, file: string, flags: Flags) => Promise<void>;

/** The flag with which an offline command reads the configuration of a node. */
export const CONFIG_FLAG = [
  '--config <file>',
  "the node's config file or module, which supplies its plugins and any omitted flags",
] as const;

/**
 * Adds the commands that create, verify and delete backups, and that bootstrap a cluster from existing data.
 */
export function addBackupCommands(program: Command, run: RunBackupCommand): void {
  const define = (name: BackupCommand, text: string, argument = '<file>'): Command => {
    const command = program.command(`${name} ${argument}`).description(text);
    command.option('--json', 'print JSON');
    return command.action((file: string) => run(name, file, command.opts()));
  };

  addDownloadFlags(
    define(
      'backup',
      'Back up everything that a running cluster has acknowledged, to a file or to - (stdout).',
    ),
  )
    .option(
      '--allow-stale',
      'if no new checkpoint can be taken, use the newest existing one, which can lack acknowledged writes',
    )
    .option('--fresh', 'let each node wait for a majority for the whole --timeout, instead of 5 seconds');
  const dump = define(
    'dump',
    'Write the rows of a service as JSON lines, to a file or to - (stdout). smalti restore loads them.',
  );
  dump.option(
    '--from [source]',
    'read a backup file, - (stdin) or an archive instead of a running cluster; without a value, read the archive that the --config file names',
  );
  addSelectorFlags(addDownloadFlags(dump));
  const verify = define(
    'verify',
    'Verify a backup offline: a backup file, a dump, - (stdin), or an archive in a directory or at s3://.',
    '[file]',
  );
  addSelectorFlags(verify.option(...CONFIG_FLAG)).option(
    '--list',
    'only list the checkpoints, the restorable ranges, and the flushes (such as FLUSHALL) and large data losses that an archive records',
  );
  const restore = define(
    'restore',
    'Create the first node of a new cluster from a backup file, a dump, - (stdin), or an archive in a directory or at s3://.',
    '[file]',
  );
  restore.option(
    '--id <name>',
    'the name of the new node, e.g. n1; a program without a peer port needs no --id, --listen or --key-file',
  );
  restore.option(
    '--group <id>',
    'create the new log under this group id, as a program with composeNode needs; smalti verify shows the id in the backup. No --key-file is needed',
  );
  addSelectorFlags(addNewNodeFlags(restore));
  const recover = define(
    'recover',
    'Create a new cluster from one surviving data directory. Shows possible data loss first.',
    '<directory>',
  );
  recover.option('--id <name>', 'the name of the surviving node, which the new node keeps');
  addNewNodeFlags(recover)
    .option(
      '--group <id>',
      'the id of the old group, if the key it was bootstrapped with has been removed from the key file',
    )
    .option(
      '--plaintext-peers',
      'look for running members without encryption first, as nodes with this flag do',
    )
    .option('--dry-run', 'only show what the directory holds and what may be lost')
    .option('--yes <words>', 'the phrase that the prompt would ask for, for use in scripts');
  define(
    'forget',
    'Delete one history of a cluster from an archive. Without --yes, only shows what would be deleted.',
    '[location]',
  )
    .option(...CONFIG_FLAG)
    .option('--cluster <id>', 'the cluster, as smalti verify --list shows it; never taken from --config')
    .option('--history <name>', 'the history to delete; objects that another history needs are kept')
    .option('--old-layout', 'delete the backups from before the switch to layout 2, instead of a history')
    .option(
      '--stopped',
      "confirm that the history's cluster has stopped; needed if a full store prevents the check",
    )
    .option('--yes', 'delete the objects, unless a node still writes that history');
}

/** Adds the flags of a command that writes a file from a running cluster's checkpoint. */
function addDownloadFlags(command: Command): Command {
  return command
    .option(
      '--http <list>',
      'the HTTP addresses of nodes, e.g. 127.0.0.1:8001,127.0.0.1:8002; the first that can serve a backup is used (default: 127.0.0.1:8001)',
      repeatable(),
    )
    .option(...CONFIG_FLAG)
    .option('--force', 'overwrite an existing file')
    .option('--timeout <ms>', 'fail if the checkpoint makes no progress for this long (default: 60000)')
    .option('--token-file <file>', 'file with the admin token (default: SMALTI_TOKEN)')
    .option('--token <token>', 'the admin token itself; other users on this machine can see it')
    .option('--password-file <file>', 'file with the client password; not needed with the admin token')
    .option('--tls', "connect with TLS, trusting the system's certificate authorities")
    .option('--tls-ca-file <file>', 'connect with TLS, trusting the certificate authority in this file');
}

/** Adds the flags that select a state in an archive. */
function addSelectorFlags(command: Command): Command {
  return command
    .option(
      '--cluster <id>',
      'the cluster to read, if the archive has several (default: the one in --config)',
    )
    .option(
      '--to <time|index>',
      "the state at this time, such as '2026-12-27 10:14:59Z' or a Unix time, or after this log index (default: the newest that the archive has)",
    )
    .option(
      '--history <name>',
      'the history to read, if data directories of the cluster were copied or rolled back',
    )
    .option(
      '--at <index>',
      'the log index of a checkpoint in the archive; without --to, no later entries are read',
    )
    .option(
      '--generation <name>',
      'the archive generation to read the checkpoint from (default: the highest generation that has the checkpoint)',
    )
    .option('--root <hash>', 'the root hash of the checkpoint, if the archive has two states at that index');
}

/** Adds the flags that describe a new node. */
function addNewNodeFlags(command: Command): Command {
  return command
    .option(...CONFIG_FLAG)
    .option('--data <dir>', 'the data directory of the new node; must be empty or not exist')
    .option(
      '--allow-unlocked-directory',
      'write to that directory although it cannot be locked, as in smalti node',
    )
    .option('--listen <host:port>', 'the address for peer connections, as in smalti node')
    .option('--advertise <host:port>', 'the address that peers connect to (default: the --listen address)')
    .option('--key-file <file>', "file with the new group's key: a line of 16 bytes or more")
    .option('--network <name>', 'nodes connect only to nodes with the same network name (default: smalti)')
    .option('--hold-tasks', 'run no scheduled task of the service until smalti release-tasks')
    .option('--run-tasks', 'let the due tasks of the service run as soon as the node starts');
}
