import { ExitCode, type Output } from '../program/index.ts';
import type { ClientCommand, ClientSettings } from '../settings/index.ts';
import { requestOf } from './admin-request.ts';
import { askNode, type Failure, type NodeAnswer } from './ask-node.ts';
import { listOf } from './body.ts';
import { showAudit, showMembers, showStatuses } from './views.ts';

/** Runs an operator's command against a running group, and prints the outcome. Returns the exit code. */
export async function runClient(settings: ClientSettings, output: Output): Promise<number> {
  if (settings.command.name === 'status') return queryAllNodes(settings, output, 'status', showStatuses);
  if (settings.command.name === 'audit') return queryAllNodes(settings, output, 'audit', showAudit);
  const answer = await askAny(settings);
  if (!answer.ok) return printFailure(answer.failure, settings.json, output);
  if (settings.json) output.out(`${JSON.stringify(answer.body, null, 2)}\n`);
  else output.out(`${summary(settings.command, answer.body)}${showMembers(answer.body)}`);
  return ExitCode.done;
}

/** Queries all nodes, even if some of them fail. */
async function queryAllNodes(
  settings: ClientSettings,
  output: Output,
  what: string,
  show: (answers: readonly (readonly [string, NodeAnswer])[]) => string,
): Promise<number> {
  const { http, json, timeoutMs, started = [] } = settings;
  const request = requestOf(settings);
  const all = await Promise.all(
    http.map(async (address) => [address, await askNode(address, request, settings, timeoutMs)] as const),
  );
  const members = membersIn(all);
  // Do not report a node of `smalti start` as missing if the group has removed it.
  const answers = all.filter(([, answer], i) => {
    const id = started[i];
    return answer.ok || id === undefined || members === null || members.has(id);
  });
  if (json) {
    const nodes = answers.map(([address, answer]) => ({
      http: address,
      ...(answer.ok ? { [what]: answer.body } : { failure: answer.failure }),
    }));
    output.out(`${JSON.stringify(nodes, null, 2)}\n`);
  } else output.out(show(answers));
  const failures = answers.flatMap(([, answer]) => (answer.ok ? [] : [answer.failure]));
  for (const failure of failures) output.error(lineOf(failure));
  return failures.length === 0 ? ExitCode.done : ExitCode.failed;
}

/** Returns the union of the member ids in all responses; null if no response lists any. */
function membersIn(answers: readonly (readonly [string, NodeAnswer])[]): ReadonlySet<unknown> | null {
  const members = answers.flatMap(([, answer]) => (answer.ok ? listOf(answer.body.members) : []));
  return members.length === 0 ? null : new Set(members.map(({ id }) => id));
}

/**
 * Tries the nodes in turn until one accepts the request. It moves on only if a node certainly did nothing: every request is safe to repeat,
 * but an operator should inspect an unknown outcome.
 */
async function askAny(settings: ClientSettings): Promise<NodeAnswer> {
  const request = requestOf(settings);
  let last: NodeAnswer | null = null;
  for (const address of settings.http) {
    const answer = await askNode(address, request, settings, settings.timeoutMs);
    if (answer.ok || !isForAnother(answer.failure)) return answer;
    last = answer;
  }
  if (last === null) throw new Error('at least one address is required');
  return last;
}

/** A skip must go to the leader, because only the leader knows where the other nodes' state machines have failed. */
function isForAnother({ code, reason }: Failure): boolean {
  return ELSEWHERE.has(code) || (code === 'SKIP_REFUSED' && reason === 'not-leader');
}

/** The failures after which another node may succeed. */
const ELSEWHERE: ReadonlySet<string> = new Set([
  'UNREACHABLE',
  'NOT_READY',
  'ADMIN_DISABLED',
  'GROUP_CLOSED',
  'STOPPED',
  'REMOVED',
  'DIVERGED',
]);

/** Prints a failure, and returns the exit code. */
export function printFailure(failure: Failure, json: boolean, output: Output): number {
  if (json) output.out(`${JSON.stringify(failure, null, 2)}\n`);
  output.error(lineOf(failure));
  return failure.code === 'BAD_REQUEST' || failure.code === 'BAD_OPTION' ? ExitCode.usage : ExitCode.failed;
}

function lineOf({ code, message, reason }: Failure): string {
  const why = reason === null ? '' : ` (${reason})`;
  return `smalti: ${code}${why} ${message.replaceAll(/\s+/g, ' ')}\n`;
}

function summary(command: ClientCommand, body: Readonly<Record<string, unknown>>): string {
  switch (command.name) {
    case 'add':
      return `${command.id} is a member\n`;
    case 'remove':
      return gone(command.nodes, body);
    case 'promote':
      return `${command.nodes.join(', ')}: promoted to voter\n`;
    case 'demote':
      return `${command.nodes.join(', ')}: demoted to learner\n`;
    case 'init':
      return `cluster ${String(body.cluster)} ${body.created ? 'is initialized' : 'already exists; nothing was changed'}\n`;
    case 'voters':
      return `the group aims for ${command.count} voters\n`;
    case 'transfer':
      return body.leader === null ? 'leadership was transferred\n' : `${String(body.leader)} is the leader\n`;
    case 'skip':
      return `the command in entry ${command.index} is skipped: restart the nodes whose state machine failed\n`;
    default:
      return '';
  }
}

function gone(nodes: readonly string[], { id, strangers }: Readonly<Record<string, unknown>>): string {
  const unknown: readonly unknown[] = Array.isArray(strangers) ? strangers : [];
  return nodes
    .map((node) =>
      unknown.includes(node)
        ? `${node}: not a member according to ${String(id)}; nothing was changed\n`
        : `${node}: removed\n`,
    )
    .join('');
}
