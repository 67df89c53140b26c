import type { BackupReport, CheckpointReport, ClusterView } from '@smalti/node/internal/view';
import { byId, make, setChildren, setText } from './dom.ts';
import { count, duration, milliseconds } from './format.ts';
import { formatBytes } from './format-bytes.ts';
import { describeLatency, mergeEvents, WriteRates } from './history.ts';

/** With more nodes than this, the table shows only the leader's row. */
const MAX_TABLE_NODES = 9;
/** If a node id is longer than this, the table numbers its rows, and its columns have only those numbers. */
const MAX_COLUMN_TITLE_LENGTH = 6;
/** The number of seconds shown, and the height of the busiest second in tiles. */
const SHOWN_SECONDS = 60;
const MAX_BAR_TILES = 8;
const TILE_PX = 7;

const rates = new WriteRates(SHOWN_SECONDS);

/** Draws the cluster's write rate. */
export function showTraffic(view: ClusterView): void {
  rates.addSample(view);
  const { all, newest } = rates;
  drawBars(byId('bars'), all, SHOWN_SECONDS, 'Writes');
  setText(byId('rate'), !rates.isKnown ? 'unknown' : newest === null ? '…' : `${count(newest)} per second`);
  setText(byId('latency'), rates.isKnown ? describeLatency(view, all) : 'No node in reach has a leader.');
}

/** Draws the rates of the last `seconds` as one column of tiles each, with the newest on the right. */
export function drawBars(place: HTMLElement, all: readonly number[], seconds: number, subject: string): void {
  while (place.children.length < seconds) place.append(make('span'));
  const scale = Math.max(10, ...all);
  for (const [at, bar] of [...place.querySelectorAll('span')].entries()) {
    const rate = all[at - (seconds - all.length)] ?? 0;
    bar.style.height = `${Math.ceil((rate / scale) * MAX_BAR_TILES) * TILE_PX}px`;
  }
  const peak = count(Math.max(0, ...all));
  place.setAttribute(
    'aria-label',
    `${subject} per second over the last ${seconds} seconds, peaking at ${peak}`,
  );
}

/** Shows the round-trip times between the nodes. */
export function showRoundTrips({ members, leader }: ClusterView): void {
  const from = members.length <= MAX_TABLE_NODES ? members : members.filter(({ id }) => id === leader);
  const isNumbered = from === members && members.some(({ id }) => id.length > MAX_COLUMN_TITLE_LENGTH);
  const head = members.map(({ id }, at) =>
    make('th', { scope: 'col', title: id }, isNumbered ? `(${at + 1})` : id),
  );
  const rows = from.map(({ id, report }, at) => {
    const cells = members.map((to) => {
      const ms = report?.roundTrips[to.id];
      return make('td', {}, to.id === id ? '·' : ms === undefined ? '–' : milliseconds(ms));
    });
    return make('tr', {}, make('th', { scope: 'row' }, isNumbered ? `(${at + 1}) ${id}` : id), ...cells);
  });
  // The empty corner is a `td`, because a header cell must have text.
  byId('distances').replaceChildren(make('table', {}, make('tr', {}, make('td'), ...head), ...rows));
}

export function showCheckpoints({ members, by }: ClusterView): void {
  const known = members.find(({ id }) => id === by)?.report?.checkpoints ?? null;
  setText(
    byId('checkpoints'),
    known === null ? `${by} does not keep checkpoints.` : describeCheckpoints(known),
  );
}

function describeCheckpoints({ newest, kept, cutting }: CheckpointReport): string {
  const now = cutting === null ? '' : ` One is being written, ${formatBytes(cutting)} so far.`;
  const last =
    newest === null
      ? 'None yet: the whole log is kept.'
      : `The newest is at entry ${count(newest.marker)} and has ${formatBytes(newest.bytes)}; ${kept} ${kept === 1 ? 'is' : 'are'} kept.`;
  return last + now;
}

/** Shows the age of the last backup and its problems, below the headline. */
export function showBackups({ backups }: ClusterView): void {
  byId('backups').hidden = backups === null;
  if (backups === null) return;
  const { state, reason, warnings } = backups;
  setText(byId('backup-age'), describeBackupAge(backups));
  const failure = reason === null ? [] : [`${state === 'failing' ? 'Error' : 'Reason'}: ${reason}`];
  setText(byId('backup-problems'), [...failure, ...warnings.map((text) => `Warning: ${text}`)].join('\n'));
}

function describeBackupAge({ state, location, ageMs }: BackupReport): string {
  if (state === 'unknown') return `The age of the last backup in ${location} is unknown.`;
  return ageMs === null
    ? `No backup is known in ${location}.`
    : `The last good backup in ${location} is ${duration(ageMs)} old.`;
}

/**
 * Lists the plugins of all nodes. A plugin that only some nodes have, as during a rolling restart, is
 * followed by their ids.
 */
export function showPlugins({ members }: ClusterView): void {
  const reports = members.flatMap(({ report }) => report ?? []);
  const users = new Map<string, string[]>();
  for (const { id, plugins } of reports) {
    for (const { kind, name, version } of plugins) {
      const plugin = `${kind}: ${name} ${version}`;
      users.set(plugin, [...(users.get(plugin) ?? []), id]);
    }
  }
  const items = [...users].map(([plugin, ids]) =>
    ids.length === reports.length ? plugin : `${plugin} (on ${ids.join(', ')})`,
  );
  setText(byId('plugins'), items.join('\n'));
}

const eventLines = new Map<string, HTMLElement>();

export function showEvents(view: ClusterView): void {
  const events = mergeEvents(view);
  const shown = events.map(({ time, key, tone, text }) => {
    const name = `${time} ${key}`;
    const at = new Date(time);
    const clock = at.toLocaleTimeString('en-GB');
    const line =
      eventLines.get(name) ??
      make(
        'li',
        { 'data-tone': tone },
        make('time', { datetime: at.toISOString() }, clock),
        make('span', {}, text),
      );
    eventLines.set(name, line);
    return line;
  });
  for (const [name, line] of eventLines) if (!shown.includes(line)) eventLines.delete(name);
  setChildren(byId('events'), shown);
}
