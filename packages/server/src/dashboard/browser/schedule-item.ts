import type { Excerpt, QueueSummary, RunSummary, ScheduleFacts } from '@smalti/node/internal/view';
import { type Action, showActions } from './action-bar.ts';
import { shownName } from './bytes.ts';
import { make, setText } from './dom.ts';
import { count, dateTime, relativeTime } from './format.ts';
import { excerptBlock } from './job-item.ts';
import { type Cell, LiveTable } from './live-table.ts';
import { queueLink } from './queue-facts.ts';

/** `encodedName` identifies the row in its table. */
type RunRow = RunSummary & { readonly encodedName: string; readonly queue: QueueSummary };

const SKIP_REASONS: Readonly<Record<string, string>> = {
  missed: 'missed',
  overlap: 'an earlier run had not ended',
};

/**
 * One declared or stored schedule: a summary line that expands to show its recent runs, its data and its
 * actions.
 */
export class ScheduleItem {
  readonly #nameLabel = make('span', { class: 'key' });
  readonly #nextRunLabel = make('span', { class: 'quiet' });
  readonly #previewLabel = make('span', { class: 'gist' });
  readonly #factsLine = make('p', { class: 'quiet' });
  readonly #actionBar = make('p', { class: 'actions' });
  readonly #runsTitle = make('h3');
  readonly #runsPanel = make('div', {}, this.#runsTitle);
  readonly #runsTable = new LiveTable<RunRow>(this.#runsPanel, [
    { title: 'Scheduled', cell: ({ scheduledAt }) => ({ text: dateTime(scheduledAt) }) },
    { title: 'Outcome', cell: outcomeCell },
    { title: 'Ended', cell: ({ endedAt }) => ({ text: dateTime(endedAt) }) },
    { title: 'Job', cell: jobCell },
  ]);
  readonly #dataPanel = make('div');
  readonly #details = make(
    'details',
    {},
    make('summary', {}, this.#nameLabel, this.#nextRunLabel, this.#previewLabel),
    make(
      'div',
      { class: 'job' },
      make('div', { class: 'heading' }, this.#factsLine, this.#actionBar),
      this.#runsPanel,
      this.#dataPanel,
    ),
  );
  readonly element = make('li', { class: 'item' }, this.#details);
  readonly #link: string | null;
  #shownData = '';

  /**
   * @param link the address of the schedule's own page, which has more of its data; null on that page, where
   * the item starts open.
   */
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
    const { expression, timeZone, overlap, nextAt, overdue, runs, data = null } = schedule;
    const outcome = runs[0]?.outcome;
    const idle = schedule.paused ? 'paused' : 'no further run';
    setText(this.#nameLabel, shownName(schedule));
    setText(
      this.#nextRunLabel,
      nextAt === null ? idle : `${overdue ? 'overdue:' : 'next'} ${relativeTime(nextAt, now)}`,
    );
    setText(this.#previewLabel, `${expression}${outcome === undefined ? '' : ` · last run ${outcome}`}`);
    this.#previewLabel.classList.toggle('problem', overdue || outcome === 'dead');
    const next = nextAt === null ? [] : [`next ${dateTime(nextAt)}`];
    setText(this.#factsLine, [expression, timeZone, `overlap: ${overlap}`, ...next].join(' · '));
    showActions(this.#actionBar, actions, `schedule ${shownName(schedule)}`);
    setText(this.#runsTitle, runs.length === 0 ? 'No run has ended yet' : 'Recent runs');
    this.#runsTable.show(runs.map((run, at) => ({ ...run, encodedName: String(at), queue })));
    if (JSON.stringify(data) === this.#shownData) return;
    this.#shownData = JSON.stringify(data);
    this.#dataPanel.replaceChildren(...excerptBlock('Data', data, this.#link));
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
