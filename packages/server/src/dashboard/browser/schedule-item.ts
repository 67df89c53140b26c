import type { Excerpt, QueueSummary, RunSummary, ScheduleFacts } from '@smalti/node/view';
import type { Action } from './actions.ts';
import { shownName } from './bytes.ts';
import { make, setText } from './dom.ts';
import { count, dateTime, relative } from './format.ts';
import { excerptBlock } from './job-item.ts';
import { type Cell, LiveTable } from './live-table.ts';
import { showActions } from './node-row.ts';
import { queueLink } from './queue-facts.ts';

/** `encodedName` identifies the row in its table. */
type RunRow = RunSummary & { readonly encodedName: string; readonly queue: QueueSummary };

const SKIP_REASONS: Readonly<Record<string, string>> = {
  missed: 'missed',
  overlap: 'an earlier run had not ended',
};

/** One declared or stored schedule: a summary line that expands to show its recent runs, its data and its actions. */
export class ScheduleItem {
  readonly #name = make('span', { class: 'key' });
  readonly #next = make('span', { class: 'quiet' });
  readonly #gist = make('span', { class: 'gist' });
  readonly #facts = make('p', { class: 'quiet' });
  readonly #actions = make('p', { class: 'actions' });
  readonly #runsTitle = make('h3');
  readonly #runsPlace = make('div', {}, this.#runsTitle);
  readonly #runs = new LiveTable<RunRow>(this.#runsPlace, [
    { title: 'Scheduled', cell: ({ scheduledAt }) => ({ text: dateTime(scheduledAt) }) },
    { title: 'Outcome', cell: outcomeCell },
    { title: 'Ended', cell: ({ endedAt }) => ({ text: dateTime(endedAt) }) },
    { title: 'Job', cell: jobCell },
  ]);
  readonly #data = make('div');
  readonly #details = make(
    'details',
    {},
    make('summary', {}, this.#name, this.#next, this.#gist),
    make(
      'div',
      { class: 'job' },
      make('div', { class: 'heading' }, this.#facts, this.#actions),
      this.#runsPlace,
      this.#data,
    ),
  );
  readonly element = make('li', { class: 'item' }, this.#details);
  readonly #link: string | null;
  #shownData = '';

  /** @param link the address of the schedule's own page, which has more of its data; null on that page, where the item starts open. */
  constructor(link: string | null) {
    this.#link = link;
    this.#details.open = link === null;
  }

  show(
    schedule: ScheduleFacts & { readonly data?: Excerpt; readonly paused?: boolean },
    queue: QueueSummary,
    now: number,
    actions: readonly Action[],
  ): void {
    const { expression, timeZone, overlap, nextAt, overdue, runs = [], data = null } = schedule;
    const outcome = runs[0]?.outcome;
    const idle = schedule.paused ? 'paused' : 'no further run';
    setText(this.#name, shownName(schedule));
    setText(this.#next, nextAt === null ? idle : `${overdue ? 'overdue:' : 'next'} ${relative(nextAt, now)}`);
    setText(this.#gist, `${expression}${outcome === undefined ? '' : ` · last run ${outcome}`}`);
    this.#gist.classList.toggle('problem', overdue || outcome === 'dead');
    const next = nextAt === null ? [] : [`next ${dateTime(nextAt)}`];
    setText(this.#facts, [expression, timeZone, `overlap: ${overlap}`, ...next].join(' · '));
    showActions(this.#actions, actions, `schedule ${shownName(schedule)}`);
    setText(this.#runsTitle, runs.length === 0 ? 'No run has ended yet' : 'Recent runs');
    this.#runs.show(runs.map((run, at) => ({ ...run, encodedName: String(at), queue })));
    if (JSON.stringify(data) === this.#shownData) return;
    this.#shownData = JSON.stringify(data);
    this.#data.replaceChildren(...excerptBlock('Data', data, this.#link));
  }
}

export function outcomeCell({ outcome, reason, count: times, isAtLeast }: RunSummary): Cell {
  const isSkipped = outcome === 'skipped';
  return {
    text: times > 1 ? `${outcome} ${isAtLeast ? 'at least ' : ''}${count(times)} times` : outcome,
    detail: (isSkipped ? SKIP_REASONS[reason ?? ''] : reason) ?? '',
    tone: outcome === 'dead' ? 'bad' : undefined,
  };
}

/** Only a dead job is likely to be retained, so only its id is a link. */
function jobCell({ jobId, outcome, queue }: RunRow): Cell {
  if (jobId === null) return { text: '–', tone: 'quiet' };
  return outcome === 'dead' ? { text: jobId, href: queueLink(queue, jobId) } : { text: jobId };
}
