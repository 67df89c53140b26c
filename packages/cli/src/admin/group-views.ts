import { formatBytes } from '@smalti/core-internal';
import { BACKUPS_FAIL } from '@smalti/node/internal';
import type { IndexReport, TaskHold, UnhandledTasks } from '@smalti/node/internal/view';
import { asList, type Body, type NodeAnswer } from '../requests/http-request.ts';
import { cell, NONE, printable, table, timeCell } from '../terminal/format.ts';
import { showBackupStatus } from './backup-status.ts';
import { showIndexes } from './index-views.ts';
import { memberWarnings } from './member-warnings.ts';
import { showTaskHold, showUnhandledTasks } from './task-views.ts';

/** Formats the members as the queried node sees them. */
export function showMembers(body: Body): string {
  const members = asList(body.members);
  const rows = members.map((member) => [
    cell(member.id),
    member.id === body.leader && member.role === 'voter' ? 'leader' : cell(member.role),
    REACHABLE_LABELS[String(member.heard)] ?? NONE,
    cell(member.preference),
    cell(member.match),
    cell(member.address),
    cell(member.incarnation),
  ]);
  const order = ([, role = '']: readonly string[]): number => ROLE_ORDER.indexOf(role);
  // The node lists the members by name, and the stable sort keeps that order within a role.
  rows.sort((a, b) => order(a) - order(b));
  const head = ['NODE', 'ROLE', 'HEARD', 'PREFERENCE', 'ON DISK', 'ADDRESS', 'INCARNATION'];
  const voters = members.filter(({ role }) => role === 'voter').length;
  const leader = body.leader === null ? 'there is no leader' : `${cell(body.leader)} is the leader`;
  const sum = `${voters} of ${members.length} members vote, ${leader}, according to ${cell(body.id)}; committed ${cell(body.committed)}\n`;
  return table(head, rows) + sum + memberWarnings(body);
}

const REACHABLE_LABELS: Readonly<Record<string, string>> = { true: 'yes', false: 'no' };

const ROLE_ORDER: readonly string[] = ['leader', 'voter', 'outgoing', 'learner'];

/**
 * Formats a row for each queried node, then the nodes' resources and plugins, the backups, and the membership
 * problems. The problems come from the leader's response if there is one, and otherwise from another node's.
 */
export function showStatuses(answers: readonly (readonly [string, NodeAnswer])[]): string {
  const rows = answers.map(([address, answer]) => {
    if (!answer.ok) return [NONE, address, NONE, NONE, NONE, NONE, NONE, NONE, answer.failure.code];
    const { id, role, leader, term, committed, applied, voter } = answer.body;
    const votes = voter === true ? 'yes' : 'no';
    return [
      cell(id),
      address,
      cell(role),
      votes,
      cell(leader),
      cell(term),
      cell(committed),
      cell(applied),
      formatState(answer.body),
    ];
  });
  const head = ['NODE', 'HTTP', 'ROLE', 'VOTES', 'LEADER', 'TERM', 'COMMITTED', 'APPLIED', 'STATE'];
  const bodies = answers.flatMap(([, answer]) => (answer.ok ? [answer.body] : []));
  const best = bestInformedStatus(bodies);
  return (
    table(head, rows) +
    showResources(bodies) +
    showBackupStatus(bodies) +
    bodies.map(showProcessWarning).join('') +
    (best === undefined ? '' : memberWarnings(best) + showActivationDelay(best)) +
    showIndexes(best?.indexes as IndexReport[] | undefined, cell(best?.id)) +
    showUnhandledTasks(best?.unhandledTasks as UnhandledTasks[] | undefined) +
    showTaskHold(best?.taskHold as TaskHold | undefined)
  );
}

function showProcessWarning({ id, processWarning }: Body): string {
  return processWarning == null ? '' : `${cell(id)}: ${cell(processWarning)}\n`;
}

/** Only a leader reports the members that delay the activation. */
function showActivationDelay({ activation }: Body): string {
  const blockers = (activation as Body | undefined)?.blockedBy;
  if (!Array.isArray(blockers)) return '';
  return `the upgrade is not complete, because the activation waits for ${blockers.map(cell).join(', ')}: upgrade, start or remove each, or wait until it has loaded its state\n`;
}

/** Returns the status of the node that knows the cluster best. */
export function bestInformedStatus(statuses: readonly Body[]): Body | undefined {
  return (
    statuses.find(({ role }) => role === 'leader') ??
    statuses.find(({ leader }) => leader !== null) ??
    statuses[0]
  );
}

/**
 * The divergence alarm and failing backups can last for days, so they do not replace `online` or `offline` as
 * other trouble does.
 */
function formatState({ online, trouble, checkpoints }: Body): string {
  const state = online === true ? 'online' : 'offline';
  if (trouble == null) return state;
  if (String(trouble).startsWith(BACKUPS_FAIL)) return `${state}; ${BACKUPS_FAIL}`;
  return trouble === (checkpoints as Body | null)?.divergenceAlarm
    ? `${state}; ${cell(trouble)}`
    : cell(trouble);
}

/**
 * Formats the memory, the disk and the plugins of the nodes.
 */
function showResources(statuses: readonly Body[]): string {
  if (statuses.length === 0) return '';
  const size = (use: unknown, field: string): string =>
    use == null ? NONE : formatBytes(Number((use as Body)[field]));
  const rows = statuses.map(({ id, memory, disk }) => [
    cell(id),
    size(memory, 'used'),
    size(memory, 'limit'),
    size(disk, 'used'),
    size(disk, 'free'),
  ]);
  return `\n${table(['NODE', 'MEMORY', 'LIMIT', 'DISK', 'DISK FREE'], rows)}${showPlugins(statuses)}`;
}

/** Lists each plugin once, with the nodes that use it. */
function showPlugins(statuses: readonly Body[]): string {
  const users = new Map<string, string[]>();
  for (const { id, plugins } of statuses) {
    for (const { kind, name, version } of asList(plugins)) {
      const plugin = [name, version, kind].map(cell).join('\n');
      users.set(plugin, [...(users.get(plugin) ?? []), cell(id)]);
    }
  }
  const rows = [...users].map(([plugin, nodes]) => [...plugin.split('\n'), nodes.join(', ')]);
  return rows.length === 0 ? '' : `\n${table(['PLUGIN', 'VERSION', 'KIND', 'NODES'], rows)}`;
}

/** Formats the audit entries of all queried nodes, oldest first. */
export function showAudit(answers: readonly (readonly [string, NodeAnswer])[]): string {
  const logs = answers.flatMap(([, answer]) => (answer.ok ? [asList(answer.body.entries)] : []));
  if (logs.length === 0) return '';
  const rows = logs
    .flat()
    .sort((a, b) => Number(a.time) - Number(b.time))
    .map(({ time, node, detail, by, outcome }) => [
      timeCell(time),
      ...[node, detail, outcome, by].map((text) => printable(String(text ?? '')) || NONE),
    ]);
  return rows.length === 0
    ? 'the audit log is empty\n'
    : table(['TIME', 'NODE', 'ORDER', 'OUTCOME', 'BY'], rows);
}
