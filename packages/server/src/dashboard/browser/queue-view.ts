/** The page of one queue, at `#queues/NAME/STATE`, and of one job, at `#queues/NAME/ID`. */
import type { JobListing, JobState, QueueSummary } from '@smalti/node/view';
import { shownName } from './bytes.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { count, perSecond, pluralize } from './format.ts';
import { currentRate, MAX_SAMPLES, ratesOf, sampleThroughput } from './history.ts';
import { JobItem } from './job-item.ts';
import { showActions } from './node-row.ts';
import { Pager } from './pager.ts';
import { drawBars } from './panels.ts';
import { QueueActions } from './queue-actions.ts';
import { describeQueue, queueLink } from './queue-facts.ts';
import { ScheduleItem } from './schedule-item.ts';

const STATES = [
  'waiting',
  'running',
  'delayed',
  'dead',
  'completed',
  'cancelled',
] as const satisfies JobState[];
const JOB_ID_PATTERN = /^\d{1,16}-\d{1,10}$/;

const tabs = new Map(STATES.map((state) => [state, make('a')]));
byId('job-states').append(...tabs.values());
const pager = new Pager<JobListing>('queue-view', showQueue);
/**
 * The encoded name of the queue, and the selection: either the job state that is listed, or the id of the
 * single job that is shown.
 */
let target = { name: '', selection: '' };
let jobItems = new Map<string, JobItem>();
const scheduleItem = new ScheduleItem(null);
byId('declared-schedule').append(scheduleItem.element);

byId('find-job').addEventListener('submit', (event) => {
  event.preventDefault();
  const input = byId<HTMLInputElement>('job-id');
  location.hash = queueLink({ encodedName: target.name }, input.value.trim());
  input.value = '';
});

/** Loads the page for the queue name and the selection in the URL. */
export async function loadQueue(name: string, given: string): Promise<void> {
  const isJob = JOB_ID_PATTERN.test(given);
  const selection = isJob ? given : (STATES.find((state) => state === given) ?? 'waiting');
  if (name !== target.name || selection !== target.selection) {
    // The buttons of the previous page must not act while the new page loads.
    jobItems.clear();
    byId('jobs').replaceChildren();
    byId('queue-schedule').hidden = true;
    for (const id of ['queue-actions', 'jobs-actions']) showActions(byId(id), [], '');
  }
  target = { name, selection };
  await pager.load(`jobs?queue=${name}&${isJob ? 'id' : 'state'}=${selection}&`);
}

function showQueue({ queue, jobs, schedule, time, next }: JobListing): void {
  const state = STATES.find((each) => each === target.selection);
  const actions = new QueueActions(queue, () => pager.load());
  setText(byId('queue-title'), shownName(queue));
  byId('queue-paused').hidden = !queue.paused;
  setText(byId('queue-facts'), describeQueue(queue, time).join(' · '));
  showActions(byId('queue-actions'), actions.ofQueue(), 'queue');
  const stored = byId<HTMLAnchorElement>('queue-schedules');
  stored.hidden = !queue.schedules;
  stored.href = `#schedules/${queue.encodedName}`;
  setText(stored, pluralize(queue.schedules ?? 0, 'stored schedule'));
  byId('queue-schedule').hidden = schedule == null;
  if (schedule != null) scheduleItem.show(schedule, queue, time, actions.ofDeclaredSchedule(schedule));
  showThroughput(queue, time);
  for (const [each, tab] of tabs) {
    const size = jobCountIn(queue, each);
    setText(tab, `${each.charAt(0).toUpperCase()}${each.slice(1)}${size === null ? '' : ` ${count(size)}`}`);
    tab.href = queueLink(queue, each);
    tab.ariaCurrent = each === state ? 'page' : null;
    tab.classList.toggle('problem', each === 'dead' && queue.dead > 0);
  }
  showActions(
    byId('jobs-actions'),
    state === undefined ? [] : actions.ofAll(state, jobCountIn(queue, state) ?? 0),
    '',
  );
  jobItems = new Map(
    jobs.map((job) => {
      const item = jobItems.get(job.id) ?? new JobItem(state === undefined ? null : queueLink(queue, job.id));
      item.show(job, time, actions.ofJob(job));
      return [job.id, item];
    }),
  );
  setChildren(
    byId('jobs'),
    [...jobItems.values()].map(({ element }) => element),
  );
  setText(byId('no-jobs'), jobs.length > 0 ? '' : whyEmpty(state, next));
}

/** Returns null for the states whose jobs are not counted. */
function jobCountIn(queue: QueueSummary, state: JobState): number | null {
  return state === 'completed' || state === 'cancelled' ? null : queue[state];
}

function showThroughput(queue: QueueSummary, time: number): void {
  sampleThroughput([queue], time);
  const rates = ratesOf(queue).map(({ completed }) => completed);
  drawBars(byId('queue-bars'), rates, MAX_SAMPLES, 'Completed jobs');
  setText(byId('queue-rate'), `${perSecond(currentRate(queue, 'completed'))} per second`);
  const { completed, failed } = queue.totals;
  setText(
    byId('queue-totals'),
    `Failed attempts: ${perSecond(currentRate(queue, 'failed'))} per second. In all, ${count(completed)} completed and ${count(failed)} failed.`,
  );
}

function whyEmpty(state: JobState | undefined, next: string | null): string {
  if (state === undefined) return `Job ${target.selection} was not found. It may have completed.`;
  if (next !== null) return `This page has no ${state} jobs. The next one may have some.`;
  const kept =
    state === 'completed' || state === 'cancelled' ? ' Only jobs with the option keepResultMs are kept.' : '';
  return `There are no ${pager.isPaged ? 'more ' : ''}${state} jobs.${kept}`;
}
