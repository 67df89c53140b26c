import type { ArchivedHistory } from '@smalti/backup';
import { table } from '../client/table.ts';
import { showBytes } from '../progress/index.ts';
import { signal, timeOf } from './archive-source.ts';

/** Formats the output of `smalti verify --list`. The JSON is an array of checkpoints, each with the end of its range. */
export async function showList(histories: readonly ArchivedHistory[], json: boolean): Promise<string> {
  const listed = [];
  for (const history of histories) {
    const sizes = await history.wholeCheckpoints(signal);
    listed.push({
      history,
      sizes,
      ranges: history.ranges(history.checkpoints.filter((each) => sizes.has(each))),
    });
  }
  const checkpoints = listed
    .flatMap(({ history, sizes, ranges }) =>
      history.checkpoints.map((each) => {
        const bytes = sizes.get(each) ?? null;
        const range = ranges.find(
          ({ from, to }) => bytes !== null && from.index <= each.index && each.index <= to.index,
        );
        return {
          ...each,
          history: history.name,
          bytes,
          range: range ?? null,
          calendarTime: history.pointOf(each).time,
        };
      }),
    )
    .sort((a, b) => a.index - b.index);
  if (json) return `${JSON.stringify(checkpoints, null, 2)}\n`;
  const checkpointRows = checkpoints.map(({ cluster, generation, calendarTime, index, bytes, history }) => [
    cluster,
    generation,
    timeOf({ time: calendarTime }),
    String(index),
    bytes === null ? 'unreadable' : showBytes(bytes),
    history,
  ]);
  const rangeRows = listed.flatMap(({ history, ranges }) =>
    ranges.map(({ from, to, logBytes }) => [
      history.checkpoints[0]?.cluster ?? '',
      history.name,
      timeOf(from),
      timeOf(to),
      `${from.index}-${to.index}`,
      showBytes(logBytes),
    ]),
  );
  return [
    table(['cluster', 'generation', 'time', 'index', 'size', 'history'], checkpointRows),
    'Every time and index in these ranges can be restored with --to:',
    table(['cluster', 'history', 'from', 'to', 'indexes', 'log size'], rangeRows),
  ].join('\n');
}
