import { formatBytes } from '@smalti/core-internal';
import { KvMachine } from '@smalti/keyspace';
import { showSummary } from '../backup-file/summary.ts';
import { printable } from '../terminal/format.ts';
import type { Report } from './examine.ts';
import type { NodeReport } from './examine-node.ts';
import { type Finding, isReadFailure } from './finding.ts';
import type { CheckpointReport } from './read-checkpoints.ts';
import type { GroupReport } from './read-log.ts';

/**
 * The highest machine version, checkpoint format and activation that each release knows, oldest first. Logs
 * still have the format of the first.
 */
const RELEASES = [
  { name: '0.1.0', machine: 1, checkpoints: 1, activation: 0 },
  { name: '0.2.0', machine: 3, checkpoints: 1, activation: 0 },
  { name: '0.3.0', machine: 4, checkpoints: 1, activation: 0 },
  { name: '0.4.0', machine: 5, checkpoints: 1, activation: 0 },
  { name: '0.5.0', machine: 6, checkpoints: 1, activation: 0 },
  { name: '0.6.0', machine: 7, checkpoints: 2, activation: 0 },
  { name: '0.7.0', machine: 7, checkpoints: 2, activation: 0 },
  { name: '0.8.0', machine: 7, checkpoints: 2, activation: 0 },
  { name: '0.9.0', machine: 7, checkpoints: 2, activation: 6 },
];

/** Formats the report for display. The last line is the verdict. */
export function showReport(report: Report): string {
  const { path, nodes, backups } = report;
  const all = findingsIn(report);
  const listed = all.map(
    ({ weight, code, message }) => `  ${weight === 'damage' ? '!' : '-'} ${code} ${printable(message)}\n`,
  );
  return [
    ...nodes.map(showNode),
    ...backups.map((backup) => `${backup.file}: a backup\n${showSummary(backup)}`),
    ...(listed.length === 0 ? [] : ['Findings:\n', ...listed]),
    `${path}: ${formatVerdict(report)}\n`,
  ].join('');
}

/** Returns all findings, damage first. */
export function findingsIn({ nodes, findings }: Report): readonly Finding[] {
  const all = [...findings, ...nodes.flatMap((node) => node.findings)];
  return [
    ...all.filter(({ weight }) => weight === 'damage'),
    ...all.filter(({ weight }) => weight === 'note'),
  ];
}

export function isIntact(report: Report): boolean {
  return findingsIn(report).every(({ weight }) => weight !== 'damage');
}

export function formatVerdict(report: Report): string {
  const damages = findingsIn(report).filter(({ weight }) => weight === 'damage');
  if (damages.length > 0) {
    const count = damages.length === 1 ? '1 problem' : `${damages.length} problems`;
    return `${damages.every(isReadFailure) ? 'not fully checked' : 'damaged'}: ${count} found, see above`;
  }
  const users = report.nodes.filter(({ usedBy }) => usedBy !== null).length;
  return users === 0 ? 'whole' : 'whole, as far as can be checked while it is in use';
}

function showNode(node: NodeReport): string {
  const { directory, node: id, usedBy, groups, checkpoints, space, findings } = node;
  const none = findings.some(isReadFailure) ? 'unknown' : 'none';
  const checkpointFormat = Math.max(1, ...checkpoints.map(({ format }) => format));
  const used = usedBy === null ? '' : `, in use: ${usedBy}`;
  return [
    `${directory}: ${id === null ? 'the directory of a node' : `node ${id}`}${used}\n`,
    ...groups.map((group) => showGroup(group, checkpointFormat)),
    formatFacts([
      ['checkpoints', checkpoints.length === 0 ? none : checkpoints.map(showCheckpoint).join('; ')],
      ['space', showSpace(space)],
    ]),
  ].join('');
}

function showGroup(
  { cluster, group, members, first, last, committed, term, machine, activation }: GroupReport,
  checkpointFormat: number,
): string {
  const voters = members.filter(({ votes }) => votes).map(({ id }) => id);
  const learners = members.filter(({ votes }) => !votes).map(({ id }) => id);
  const learning = learners.length === 0 ? '' : `; learners: ${learners.join(', ')}`;
  const range = first > last.index ? `empty after entry ${last.index}` : `entries ${first} to ${last.index}`;
  const written = last.time === 0 ? '' : `, written ${new Date(last.time).toISOString()}`;
  return formatFacts([
    ['cluster', cluster],
    ['group', group],
    ['members', `${voters.join(', ')}${learning}`],
    ['log', `${range}, term ${last.term}${written}`],
    ['committed', `at least up to ${committed}; the highest term seen is ${term}`],
    ['formats', describeReleases(machine, checkpointFormat, activation)],
  ]);
}

function showCheckpoint({ index, agreed, parts, missing, bytes }: CheckpointReport): string {
  const state = missing > 0 ? `${missing} of ${parts} chunks missing` : `${parts} chunks`;
  return `at ${index}, ${state}, ${formatBytes(bytes)}${agreed ? '' : ', not agreed on'}`;
}

function showSpace({ log, checkpoints, other }: NodeReport['space']): string {
  const rest = other === 0 ? '' : `, other files ${formatBytes(other)}`;
  return `log ${formatBytes(log)}, checkpoints ${formatBytes(checkpoints)}${rest}`;
}

function formatFacts(facts: readonly (readonly [string, string])[]): string {
  return facts.map(([name, text]) => `  ${name.padEnd(12)} ${text.replaceAll(/[^ -~]/g, '?')}\n`).join('');
}

/** Describes which releases can open the data. */
function describeReleases(
  { signature, version }: GroupReport['machine'],
  checkpointFormat: number,
  activation: number,
): string {
  const formats = `log 1, checkpoints ${checkpointFormat}${activation > 0 ? `, activation ${activation}` : ''}`;
  const tooOldForFormat = RELEASES.findLast(
    (release) => release.activation < activation || release.checkpoints < checkpointFormat,
  );
  const since = tooOldForFormat === undefined ? '' : `, on a release after ${tooOldForFormat.name}`;
  const { signature: ours, version: newest } = new KvMachine();
  if (signature !== null && signature !== ours)
    return `${formats}, state machine ${signature} version ${version}: needs a program with that state machine${since}`;
  const machine = `${formats}, state machine ${version}`;
  if (version > newest) return `${machine}: needs a newer release; this one supports up to ${newest}`;
  const tooOld = RELEASES.findLast((release) => release.machine < version || release === tooOldForFormat);
  return `${machine}: for ${tooOld === undefined ? 'release 0.1.0 and later' : `releases after ${tooOld.name}`}`;
}
