import { checks, type Flags } from '@smalti/node/internal';
import type { Command } from 'commander';
import type { ClientCommand } from '../settings/index.ts';

type Run = (name: ClientCommand['name'], words: readonly string[], flags: Flags) => Promise<void>;

/** Adds the commands that talk to a running group over HTTP. */
export function addClientCommands(program: Command, run: Run): void {
  const define = (name: ClientCommand['name'], usage: string, text: string): Command => {
    const command = reaching(program.command(`${name}${usage}`).description(text));
    return command.action(() => run(name, command.args, command.opts()));
  };
  const change = (name: ClientCommand['name'], usage: string, text: string): Command =>
    define(name, usage, text)
      .option('--token-file <file>', 'the file with the token of the nodes (default: SMALTI_TOKEN)')
      .option('--token <token>', 'the token itself, which others on this machine can see');
  const forced = (name: ClientCommand['name'], usage: string, text: string): Command =>
    change(name, usage, text).option(
      '--force',
      'do it even if the group may not be able to go on afterwards',
    );

  define('status', '', 'How the nodes at these addresses are.');
  define('members', '', 'Who the members of the group are, as the first node that answers knows.');
  change('audit', '', 'Who has changed the members or who leads, skipped, restored or recovered, and when.');
  forced(
    'add',
    ' <node> [address]',
    'Make a node a member, ID or ID@INCARNATION; one started with --join needs it not.',
  ).option('--preference <what>', 'normal, reluctant or observer');
  forced('remove', ' <nodes...>', 'Remove members, all in one change. They are told, and stop.');
  forced('promote', ' <nodes...>', 'Let learners vote.');
  forced('demote', ' <nodes...>', 'Make voters learners.');
  change('transfer', ' [node]', 'Hand leadership over, to that voter or to the best there is.');
  change(
    'skip',
    ' <index>',
    'Have no replica apply the command in an entry at which every state machine has failed.',
  ).option('--reason <text>', 'why, for those who come later: it is kept in the log (needed)');
}

/** Returns a parser for a flag that may be repeated. */
export function repeatable(combine = checks.joinLists): (later: string, earlier?: string) => string {
  return (later, earlier) => (earlier === undefined ? later : combine(earlier, later));
}

/** Adds the flags for locating the nodes and authenticating. */
function reaching(command: Command): Command {
  return command
    .option(
      '--http <list>',
      'where nodes serve HTTP, e.g. 127.0.0.1:8001,127.0.0.1:8002; not needed for those of smalti start in this folder (default: 127.0.0.1:8001)',
      repeatable(),
    )
    .option('--timeout <ms>', 'how long to wait, such as 30s (default: 10000)')
    .option('--json', 'tell it as one JSON document, for programs')
    .option('--password-file <file>', 'the file with the password of the nodes (default: SMALTI_PASSWORD)')
    .option('--tls', 'the nodes speak TLS, with certificates that this machine trusts')
    .option('--tls-ca-file <file>', 'the same, with certificates that this authority has signed');
}

/** Adds the command that benchmarks a running group. */
export function addBenchCommand(program: Command, run: (flags: Flags) => Promise<void>): void {
  const command = program
    .command('bench')
    .description(
      'Measure a group that runs, for some seconds: writes, strong reads, and both. It writes keys of its own, and removes them.',
    );
  reaching(command)
    .option(
      '--resp <list>',
      'where the same nodes speak the Redis protocol, if it is not where they say, as behind a port of a container',
      repeatable(),
    )
    .option('--connections <list>', 'so many clients at once; 1,50 measures both (default: 50)', repeatable())
    .option('--size <list>', 'bytes of each value (default: 100)', repeatable())
    .option(
      '--pipeline <list>',
      'commands that a client sends before it waits for answers (default: 1)',
      repeatable(),
    )
    .option('--keys <count>', 'how many keys it writes, again and again (default: 1000)')
    .option('--seconds <count>', 'how long each is measured (default: 3)')
    .action(() => run(command.opts()));
}
