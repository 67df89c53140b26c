import { asList, type NodeAnswer, sendRequest } from '../requests/http-request.ts';
import { failureLine, printFailure } from '../requests/print-failure.ts';
import type { AdminSettings, GroupCommand } from '../settings/admin-settings.ts';
import { isJobCommand } from '../settings/job-command.ts';
import { isServiceCommand } from '../settings/service-command.ts';
import { jsonText } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { buildRequest } from './group-requests.ts';
import { bestInformedStatus, showAudit, showMembers, showStatuses } from './group-views.ts';
import { fetchQueueWarnings, showQueueWarnings } from './queue-warnings.ts';
import { runJobCommand } from './run-job-command.ts';
import { runServiceCommand } from './run-service-command.ts';
import { sendToAny } from './send-to-any.ts';

/** Runs an operator's command against a running group, and prints the outcome. Returns the exit code. */
export async function runAdmin(settings: AdminSettings, output: Output): Promise<number> {
  const { command } = settings;
  if (isJobCommand(command)) return runJobCommand(command, settings, output);
  if (isServiceCommand(command)) return runServiceCommand(command, settings, output);
  if (command.name === 'status') return queryAllNodes(command, settings, output, showStatuses);
  if (command.name === 'audit') return queryAllNodes(command, settings, output, showAudit);
  const answer = await sendToAny(settings, buildRequest(command, settings));
  if (!answer.ok) return printFailure(answer.failure, settings.json, output);
  if (settings.json) output.out(jsonText(answer.body));
  else output.out(`${describeResult(command, answer.body)}${showMembers(answer.body)}`);
  if (typeof answer.body.warning === 'string') output.error(`warning: ${answer.body.warning}\n`);
  return ExitCode.done;
}

/** Queries all nodes, even if some of them fail. */
async function queryAllNodes(
  command: GroupCommand,
  settings: AdminSettings,
  output: Output,
  show: (answers: readonly (readonly [string, NodeAnswer])[]) => string,
): Promise<number> {
  const { http, json, timeoutMs, started = [] } = settings;
  const request = buildRequest(command, settings);
  const all = await Promise.all(
    http.map(async (address) => [address, await sendRequest(address, request, settings, timeoutMs)] as const),
  );
  const members = collectMemberIds(all);
  // Do not report a node of `smalti start` as missing if the group has removed it.
  const answers = all.filter(([, answer], i) => {
    const id = started[i];
    return answer.ok || id === undefined || members === null || members.has(id);
  });
  const best = bestInformedStatus(answers.flatMap(([, answer]) => (answer.ok ? [answer.body] : [])));
  const [asked = ''] = answers.find(([, answer]) => answer.ok && answer.body === best) ?? [];
  const warnings =
    command.name === 'status' && best !== undefined ? await fetchQueueWarnings(asked, settings) : null;
  if (json) {
    const nodes = answers.map(([address, answer]) => ({
      http: address,
      ...(answer.ok ? { [command.name]: answer.body } : { failure: answer.failure }),
      ...(warnings !== null && address === asked ? { attention: warnings } : {}),
    }));
    output.out(jsonText(nodes));
  } else output.out(show(answers) + (warnings === null ? '' : showQueueWarnings(warnings, asked, settings)));
  const failures = answers.flatMap(([, answer]) => (answer.ok ? [] : [answer.failure]));
  for (const failure of failures) output.error(failureLine(failure));
  return failures.length === 0 ? ExitCode.done : ExitCode.failed;
}

/** Returns the union of the member ids in all responses; null if no response lists any. */
function collectMemberIds(answers: readonly (readonly [string, NodeAnswer])[]): ReadonlySet<unknown> | null {
  const members = answers.flatMap(([, answer]) => (answer.ok ? asList(answer.body.members) : []));
  return members.length === 0 ? null : new Set(members.map(({ id }) => id));
}

function describeResult(command: GroupCommand, body: Readonly<Record<string, unknown>>): string {
  switch (command.name) {
    case 'add':
      return `${command.id} is a member\n`;
    case 'remove':
      return describeRemoval(command.nodes, body);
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

function describeRemoval(
  nodes: readonly string[],
  { id, strangers }: Readonly<Record<string, unknown>>,
): string {
  const unknown: readonly unknown[] = Array.isArray(strangers) ? strangers : [];
  return nodes
    .map((node) =>
      unknown.includes(node)
        ? `${node}: not a member according to ${String(id)}; nothing was changed\n`
        : `${node}: removed\n`,
    )
    .join('');
}
