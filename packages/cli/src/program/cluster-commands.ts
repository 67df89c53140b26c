import { checks, type Flags } from '@smalti/node/internal';
import type { Command } from 'commander';
import type { AdminCommand } from '../settings/admin-settings.ts';
import { DEFAULT_JOB_LIMIT, DEFAULT_LIST_LIMIT } from '../settings/job-command.ts';
import { DEFAULT_ROW_LIMIT } from '../settings/service-command.ts';

type RunAdminCommand = (name: AdminCommand['name'], words: readonly string[], flags: Flags) => Promise<void>;

/** Adds the commands that talk to a running group over HTTP. */
export function addAdminCommands(program: Command, run: RunAdminCommand): void {
  const define = (name: AdminCommand['name'], usage: string, text: string): Command => {
    const command = addConnectionFlags(program.command(`${name}${usage}`).description(text));
    return command.action(() => run(name, command.args, command.opts()));
  };
  const change = (name: AdminCommand['name'], usage: string, text: string): Command =>
    define(name, usage, text)
      .option('--token-file <file>', 'file with the admin token (default: SMALTI_TOKEN)')
      .option('--token <token>', 'the admin token itself; other users on this machine can see it');
  const forced = (name: AdminCommand['name'], usage: string, text: string): Command =>
    change(name, usage, text).option('--force', 'make the change even if the group may lose its quorum');

  define(
    'status',
    '',
    'Show the status, memory, disk use and plugins of each node, the indexes of a service, and the queues that have dead jobs or are paused.',
  );
  define('members', '', 'List the members of the group, according to the first node that responds.');
  change(
    'audit',
    '',
    'Show the audit log: membership changes, leadership transfers, skips, restores, recoveries, changes to queues, tasks and indexes, and calls of a service.',
  );
  forced(
    'add',
    ' <node> [address]',
    'Add a member (ID or ID@INCARNATION). Not needed for nodes started with --join.',
  ).option('--preference <what>', 'normal, reluctant or observer');
  forced('remove', ' <nodes...>', 'Remove members in one membership change. The removed nodes shut down.');
  forced('promote', ' <nodes...>', 'Promote learners to voters.');
  forced('demote', ' <nodes...>', 'Demote voters to learners.');
  change('voters', ' <count>', 'Set the odd number of voters that the group aims for.');
  change(
    'init',
    '',
    'Create a cluster from the nodes started with --discover. Run it once, on any of those nodes.',
  );
  change('transfer', ' [node]', 'Transfer leadership to the given voter, or to the most up-to-date one.');
  change(
    'skip',
    ' <index>',
    "Skip the command in a log entry at which every replica's state machine has failed.",
  ).option('--reason <text>', 'the reason, which is recorded in the log (required)');

  // These commands accept the admin token, because listings can need it: a node that has no password requires
  // the token if the request addresses the node by a DNS name.
  const list = (
    name: AdminCommand['name'],
    usage: string,
    text: string,
    limit = DEFAULT_LIST_LIMIT,
  ): Command =>
    change(name, usage, text).option(
      '--limit <count>',
      `print at most this many ${name} (default: ${limit})`,
    );
  list(
    'queues',
    '',
    'List the job queues with their counts, workers, oldest waiting job, throughput and memory.',
  ).option('--sample <ms>', 'measure the throughput for this long, such as 10s; 0 omits it (default: 1s)');
  list(
    'jobs',
    ' <queue> [id]',
    'List the jobs of a queue, or show one job with its value and error stack.',
    DEFAULT_JOB_LIMIT,
  ).option('--state <state>', 'waiting, delayed, running, dead, completed or cancelled (default: waiting)');
  list('batches', ' [name]', 'List the batches of jobs with their progress, newest first, or show one.');
  list(
    'schedules',
    ' [name]',
    'List the schedules with their next and last occurrences, or show one with its recent runs.',
  ).option('--queue <queue>', 'list the stored schedules of this queue instead of the declared ones');
  list('locks', '', 'List the locks with their holders and waiters.');
  change(
    'pause-queue',
    ' <queue>',
    'Stop workers from taking the jobs of a queue. Running jobs finish.',
  ).option('--for <duration>', 'resume automatically after this long, such as 15m');
  change('resume-queue', ' <queue>', 'Let workers take the jobs of a paused queue again.');
  change('drain-queue', ' <queue>', 'Delete the waiting and delayed jobs of a queue, permanently.');
  change(
    'delete-queue',
    ' <queue>',
    'Delete a queue with all its jobs, results, limits and schedules, permanently.',
  );
  change('retry-jobs', ' <queue> [ids...]', 'Make dead or delayed jobs ready to run.').option(
    '--state <state>',
    'retry all jobs that are dead, or all that are delayed',
  );
  change(
    'cancel-jobs',
    ' <queue> [ids...]',
    'Cancel jobs, also running ones: their signal aborts, and they do not run again.',
  ).option('--state <state>', 'cancel all jobs in this state: running, delayed or waiting');
  change('delete-jobs', ' <queue> [ids...]', 'Delete jobs that are not running, permanently.').option(
    '--state <state>',
    'delete all jobs in this state: dead, delayed or waiting',
  );
  const stored = ['--queue <queue>', 'the queue of a stored schedule; the name is then its id'] as const;
  change('run-schedule', ' <name>', 'Run a schedule now, in addition to its occurrences.').option(...stored);
  change('pause-schedule', ' <name>', 'Stop a stored schedule from adding jobs.').option(...stored);
  change('resume-schedule', ' <name>', 'Resume a paused stored schedule, and skip missed runs.').option(
    ...stored,
  );
  change(
    'delete-schedule',
    ' <name>',
    'Delete a stored schedule, or a declared schedule that no process declares any more.',
  ).option(...stored);
  const filtered = (command: Command, states: string): Command =>
    command
      .option('--name <name>', 'only the tasks of this command or action')
      .option('--state <state>', states)
      .option('--prefix <text>', 'only the tasks whose keys start with this text');
  const anyState = 'only the tasks that are pending, or only those that have failed: pending or failed';
  filtered(
    list(
      'tasks',
      '',
      'List the scheduled tasks of a service, with their attempts, last errors and, given the admin token, inputs.',
    ),
    anyState,
  );
  filtered(
    change(
      'retry-tasks',
      '',
      'Run the failed tasks of a service again that match all given filters. At least one filter is required.',
    ),
    'with the value failed and no other filter, retry all failed tasks',
  );
  filtered(
    change(
      'cancel-tasks',
      '',
      'Delete the tasks of a service that match all given filters, permanently. At least one filter is required.',
    ),
    anyState,
  );
  change('retry-task', ' <key>', 'Run a failed task of a service again.');
  change('run-task', ' <key>', 'Run a task of a service now, instead of at its due time.');
  change('cancel-task', ' <key>', 'Delete a task of a service, or skip one occurrence of a repeating task.');
  change('hold-tasks', '', 'Keep all tasks of a service from starting. Running actions finish.');
  change('release-tasks', '', 'End the hold on tasks. Overdue tasks start at once.');
  list(
    'rows',
    ' [map]',
    "List the rows of a service's map. Without a map, list the service's maps, indexes, commands and queries.",
    DEFAULT_ROW_LIMIT,
  )
    .option('--prefix <text>', 'list only the keys that start with this text')
    .option('--after <key>', 'start after this key or, with --index, after the cursor of an earlier page')
    .option('--index <index>', 'list in the order of this index: its name, or its fields such as board,-rank')
    .option(
      '--where <json>',
      `with --index, list only the rows whose first fields have these values, such as '["b1", 3]'`,
    )
    .option('--reverse', 'with --index, list in reverse order');
  change(
    'drop-index',
    ' <map> <fields>',
    "Drop an index that the leader's code no longer declares. Give its fields as status shows them, such as board,-rank.",
  )
    .option('--unique', 'keep the index, and only allow duplicates again')
    // A descending field looks like a flag.
    .allowUnknownOption();
  for (const kind of ['command', 'query'] as const)
    change(
      kind,
      ' <name> [input]',
      `Call any ${kind} of a service; its handler gets null as the caller. The input is JSON, or - for standard input.`,
    );
}

/** Returns a parser for a flag that may be repeated. */
export function repeatable(combine = checks.joinLists): (later: string, earlier?: string) => string {
  return (later, earlier) => (earlier === undefined ? later : combine(earlier, later));
}

/** Adds the flags for locating the nodes and authenticating. */
function addConnectionFlags(command: Command, defaultTimeout = '10000'): Command {
  return command
    .option(
      '--http <list>',
      'the HTTP addresses of nodes, e.g. 127.0.0.1:8001,127.0.0.1:8002; not needed for nodes that smalti start ' +
        'runs in this folder (default: 127.0.0.1:8001)',
      repeatable(),
    )
    .option('--timeout <ms>', `how long to wait, such as 30s (default: ${defaultTimeout})`)
    .option('--json', 'print JSON')
    .option('--password-file <file>', 'file with the client password (default: SMALTI_PASSWORD)')
    .option('--tls', "connect with TLS, trusting the system's certificate authorities")
    .option('--tls-ca-file <file>', 'connect with TLS, trusting the certificate authority in this file');
}

/** Adds the command that benchmarks a running group. */
export function addBenchCommand(program: Command, run: (flags: Flags) => Promise<void>): void {
  const command = program
    .command('bench')
    .description(
      'Benchmark a running group with writes, linearizable reads, and a mix. Uses its own keys and deletes them afterwards.',
    );
  addConnectionFlags(command)
    .option(
      '--resp <list>',
      'the Redis addresses of the same nodes, if they differ from those the nodes report, as with published container ports',
      repeatable(),
    )
    .option(
      '--connections <list>',
      'concurrent clients; 1,50 measures with 1, then with 50 (default: 50)',
      repeatable(),
    )
    .option('--size <list>', 'value size in bytes (default: 100)', repeatable())
    .option(
      '--pipeline <list>',
      'commands that a client sends before it waits for replies (default: 1)',
      repeatable(),
    )
    .option('--keys <count>', 'number of distinct keys (default: 1000)')
    .option('--seconds <count>', 'duration of each measurement (default: 3)')
    .action(() => run(command.opts()));
}

/** Adds the commands that copy keys from and to a Redis server. */
export function addCopyCommands(
  program: Command,
  run: (direction: 'import' | 'export', url: string, flags: Flags) => Promise<void>,
): void {
  const directions = {
    import: 'from a Redis server into the cluster',
    export: 'from the cluster into a Redis server',
  };
  for (const direction of ['import', 'export'] as const) {
    const command = program
      .command(`${direction} <url>`)
      .description(
        `Copy all keys with their TTLs ${directions[direction]}. The URL names the Redis server, such as redis://:password@host:6379. Resumes an interrupted copy.`,
      );
    addConnectionFlags(command, '30s')
      .option(
        '--resp <address>',
        'the Redis address of a node (default: the one that a node in --http reports)',
      )
      .option('--match <pattern>', 'copy only the keys that match this glob pattern')
      .option('--replace', 'copy even if the target is not empty, and overwrite keys with the same names')
      .option(
        '--state-file <file>',
        `file that records the progress until the copy is done (default: smalti-${direction}.json)`,
      )
      .action((url: string) => run(direction, url, command.opts()));
  }
}
