import type { ArchivedCheckpoint, ArchivedHistory } from '@smalti/backup';
import { formatBytes } from '@smalti/core-internal';
import { describeOrigin, KEYSPACE_SIGNATURE } from '@smalti/node/internal';
import { cell, jsonText, table } from '../terminal/format.ts';
import type { Output } from '../terminal/output.ts';
import { withProgress } from '../terminal/progress.ts';
import { type ArchiveSource, formatTime, showPoint, signal, withLateOld } from './archive-source.ts';
import { type Flush, findFlushes, findSizeDrops, type SizeDrop } from './losses.ts';

/**
 * Formats the output of `smalti verify --list`. The JSON is an array of checkpoints, each with its range and
 * the labels of its history, and with the `flushes` and the `drop` between it and the next checkpoint.
 */
export async function showList(source: ArchiveSource, json: boolean, output: Output): Promise<string> {
  const listed = [];
  const histories = withLateOld(await source.histories());
  for (const history of histories) {
    const sizes = await history.wholeCheckpoints(signal);
    const flushes = (await hasKeyspace(source, [...sizes.keys()]))
      ? await readFlushes(history, json, output)
      : [];
    listed.push({
      history,
      sizes,
      flushes,
      drops: findSizeDrops(history, sizes, flushes),
      ranges: history.ranges(history.checkpoints.filter((each) => sizes.has(each))),
    });
  }
  const checkpoints = listed
    .flatMap(({ history, sizes, ranges, flushes, drops }) =>
      history.checkpoints.map((each, at) => {
        const next = history.checkpoints[at + 1]?.index ?? Infinity;
        const bytes = sizes.get(each) ?? null;
        const range = ranges.find(
          ({ from, to }) => bytes !== null && from.index <= each.index && each.index <= to.index,
        );
        return {
          ...each,
          history: history.name,
          host: history.host,
          branchedAt: history.branchedAt,
          origin: history.origin,
          bytes,
          range: range ?? null,
          calendarTime: history.pointOf(each).time,
          flushes: flushes.filter(({ index }) => each.index < index && index < next),
          drop: drops.find(({ before }) => before.index === each.index && each.index < next) ?? null,
        };
      }),
    )
    .sort((a, b) => a.index - b.index);
  if (json) return jsonText(checkpoints);
  const checkpointRows = checkpoints.map(({ cluster, generation, calendarTime, index, bytes, history }) => [
    cluster,
    generation,
    formatTime({ time: calendarTime }),
    String(index),
    bytes === null ? 'unreadable' : formatBytes(bytes),
    history,
  ]);
  const rangeRows = listed.flatMap(({ history, ranges }) =>
    ranges.map(({ from, to, logBytes }) => [
      history.checkpoints[0]?.cluster ?? '',
      history.name,
      formatTime(from),
      formatTime(to),
      `${from.index}-${to.index}`,
      formatBytes(logBytes),
    ]),
  );
  const lossRows = listed.flatMap(({ history, flushes, drops }) =>
    [...flushes.map(showFlush), ...drops.map(showSizeDrop)]
      .sort((a, b) => a.to - b.to)
      .map(({ to, cells }) => [history.checkpoints[0]?.cluster ?? '', history.name, ...cells, `--to ${to}`]),
  );
  const losses = [
    'Data was flushed or lost at these points:',
    table(['cluster', 'history', 'loss', 'when', 'state before'], lossRows),
  ];
  return [
    table(['cluster', 'generation', 'time', 'index', 'size', 'history'], checkpointRows),
    'Every time and index in these ranges can be restored with --to:',
    table(['cluster', 'history', 'from', 'to', 'indexes', 'log size'], rangeRows),
    ...showHistories(histories),
    ...(lossRows.length === 0 ? [] : losses),
  ].join('\n');
}

/** Returns a heading and a table, or nothing for an archive in layout 1, which has no labels. */
function showHistories(histories: readonly ArchivedHistory[]): string[] {
  if (histories.every(({ host, branchedAt, origin }) => (host ?? branchedAt ?? origin) === null)) return [];
  const rows = histories.map(({ checkpoints, name, host, branchedAt, origin }) =>
    [
      checkpoints[0]?.cluster,
      name,
      host,
      branchedAt && showPoint(branchedAt),
      origin && describeOrigin(origin),
    ].map(cell),
  );
  return [
    'The archive has these histories; smalti status names that of a running cluster:',
    table(['cluster', 'history', 'written by', 'branched at', 'restored from'], rows),
  ];
}

/** The commands of a custom state machine must not be read as those of the keyspace. */
async function hasKeyspace(
  source: ArchiveSource,
  checkpoints: readonly ArchivedCheckpoint[],
): Promise<boolean> {
  return (await source.readMachineSignature(checkpoints)) === KEYSPACE_SIGNATURE;
}

function readFlushes(history: ArchivedHistory, json: boolean, output: Output): Promise<Flush[]> {
  const log = history.log(signal, ({ message }) => output.error(`warning: ${message}\n`));
  const [first, last] = [history.checkpoints[0]?.index ?? 0, history.end.index];
  return withProgress('searching the log for flushes', json ? null : output, (progress) => {
    async function* reported() {
      for await (const batch of log) {
        progress((batch.entries.at(-1)?.index ?? first) - first, last - first, undefined, 'entries');
        yield batch;
      }
    }
    return findFlushes(reported());
  });
}

function showFlush(flush: Flush) {
  const { command, isConditional, index } = flush;
  return {
    to: index - 1,
    cells: [isConditional ? `${command}, if its conditions held` : command, showPoint(flush)],
  };
}

function showSizeDrop({ before, after }: SizeDrop) {
  const loss = `from ${formatBytes(before.bytes)} to ${formatBytes(after.bytes)}`;
  return { to: before.index, cells: [loss, `between ${showPoint(before)} and ${showPoint(after)}`] };
}
