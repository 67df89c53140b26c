import type { Excerpt, JobSummary, NamedBatch } from '@smalti/node/internal/view';
import { type Action, showActions } from './action-bar.ts';
import { formatJson, shownName } from './bytes.ts';
import { make, setText } from './dom.ts';
import { dateTime, pluralize, relativeTime } from './format.ts';
import { formatBytes } from './format-bytes.ts';

/** One job in a list: a summary line that expands to show the job's data, its error and its actions. */
export class JobItem {
  readonly #idLabel = make('span', { class: 'key' });
  readonly #timeLabel = make('span', { class: 'quiet' });
  readonly #previewLabel = make('span', { class: 'gist' });
  readonly #factsLine = make('p', { class: 'quiet' });
  readonly #textBlocks = make('div');
  readonly #actionBar = make('p', { class: 'actions' });
  readonly #details = make(
    'details',
    {},
    make('summary', {}, this.#idLabel, this.#timeLabel, this.#previewLabel),
    make(
      'div',
      { class: 'job' },
      make('div', { class: 'heading' }, this.#factsLine, this.#actionBar),
      this.#textBlocks,
    ),
  );
  readonly element = make('li', { class: 'item' }, this.#details);
  readonly #link: string | null;
  #shownTexts = '';

  /**
   * @param link the address of the job's own page, which has more of its data; null on that page, where the
   * item starts open.
   */
  constructor(link: string | null) {
    this.#link = link;
    this.#details.open = link === null;
  }

  show(job: JobSummary, now: number, actions: readonly Action[]): void {
    setText(this.#idLabel, job.id);
    setText(this.#timeLabel, formatJobTiming(job, now));
    setText(this.#previewLabel, job.reason ?? (job.data ?? job.result)?.text ?? '');
    this.#previewLabel.classList.toggle('problem', job.reason !== null);
    setText(this.#factsLine, describeJob(job).join(' · '));
    showActions(this.#actionBar, actions, `job ${job.id}`);
    const { state, batch, after, reason, stack, errors, data, progress, result } = job;
    const wait = after && state === 'dead' ? 'After a retry, it waits for the batch' : 'Waits for the batch';
    const texts = JSON.stringify([wait, batch, after, reason, stack, errors, data, progress, result]);
    if (texts === this.#shownTexts) return;
    this.#shownTexts = texts;
    this.#textBlocks.replaceChildren(
      ...batchLine('Member of the batch', batch),
      ...batchLine(wait, after),
      ...titledBlock('Error', formatError(job)),
      ...titledBlock('Earlier errors', formatEarlierErrors(job)),
      ...excerptBlock('Data', data, this.#link),
      ...excerptBlock('Progress', progress, this.#link),
      ...excerptBlock('Result', result, this.#link),
    );
  }
}

/**
 * Shows a stored value.
 * @param link the address of a page with more of it, or null.
 */
export function excerptBlock(title: string, excerpt: Excerpt | null, link: string | null): Element[] {
  if (excerpt === null) return [];
  const { text, encoding, truncated, bytes: size } = excerpt;
  const heading = encoding === 'base64' ? `${title}, in Base64` : title;
  if (!truncated) return titledBlock(heading, (encoding === 'utf8' ? formatJson(text) : null) ?? text);
  const more = link === null ? '' : make('a', { href: link }, 'Show more');
  return [
    ...titledBlock(heading, `${text}…`),
    make(
      'p',
      { class: 'quiet' },
      `Only the beginning is shown; the full size is ${formatBytes(size)}. `,
      more,
    ),
  ];
}

function batchLine(text: string, batch?: NamedBatch | null): Element[] {
  if (!batch) return [];
  const link = make('a', { href: `#batches/${batch.encodedName}/${batch.run}` }, shownName(batch));
  return [make('p', {}, `${text} `, link)];
}

function titledBlock(title: string, text: string | null): Element[] {
  return text === null ? [] : [make('h3', {}, title), make('pre', { tabindex: '0' }, text)];
}

/**
 * Returns the error text of a job. A stack normally starts with the error message, so the message is added
 * only if the stack lacks it or has only a truncated copy.
 */
function formatError({ reason, stack }: JobSummary): string | null {
  if (reason === null || stack === null) return stack ?? reason;
  return stack.includes(reason) ? stack : `${reason}\n\n${stack}`;
}

function formatEarlierErrors({ errors }: JobSummary): string | null {
  return (
    errors.map(({ attempt, at, reason }) => `Attempt ${attempt}, ${dateTime(at)}: ${reason}`).join('\n') ||
    null
  );
}

function formatJobTiming(
  { state, createdAt, dueAt, endedAt, cancelling, after }: JobSummary,
  now: number,
): string {
  if (cancelling) return 'being cancelled';
  if (after && state === 'delayed') return 'waits for a batch';
  if (dueAt !== null) return `due ${relativeTime(dueAt, now)}`;
  if (endedAt !== null) return `${state === 'dead' ? 'failed' : state} ${relativeTime(endedAt, now)}`;
  return `added ${relativeTime(Math.min(createdAt, now), now)}`;
}

function describeJob({
  state,
  createdAt,
  attempts,
  lostLeases,
  priority,
  key,
  startBy,
}: JobSummary): string[] {
  return [
    state,
    `added ${dateTime(createdAt)}`,
    pluralize(attempts, 'attempt'),
    ...(lostLeases === 0 ? [] : [pluralize(lostLeases, 'lost lease')]),
    ...(priority === 0 ? [] : [`priority ${priority}`]),
    ...(key === null ? [] : [`key ${key}`]),
    ...(startBy === null ? [] : [`must start by ${dateTime(startBy)}`]),
  ];
}
