/** The page of one queue, at `#queues/NAME/STATE`, and of one job, at `#queues/NAME/ID`. */
import type { JobListing, JobState, QueueSummary } from '@smalti/node/internal/view';
import { showActions } from './action-bar.ts';
import { currentAddress, goTo } from './address.ts';
import { shownName } from './bytes.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { count, perSecond, pluralize } from './format.ts';
import { currentRate, MAX_SAMPLES, ratesOf, sampleThroughput } from './history.ts';
import { JobItem } from './job-item.ts';
import type { Page } from './page-loader.ts';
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
const pager = new Pager<JobListing>('queue-view');
let jobItems = new Map<string, JobItem>();
const scheduleItem = new ScheduleItem(null);
byId('declared-schedule').append(scheduleItem.element);

byId('find-job').addEventListener('submit', (event) => {
  event.preventDefault();
  const input = byId<HTMLInputElement>('job-id');
  goTo([...currentAddress().segments.slice(0, 2), input.value.trim()]);
  input.value = '';
});

/** @param given either the job state that is listed, or the id of the single job that is shown. */
export function openQueue(encodedName: string, given: string): Page {
  const isJob = JOB_ID_PATTERN.test(given);
  const selection = isJob ? given : (STATES.find((state) => state === given) ?? 'waiting');
  setText(byId('queue-title'), shownName({ encodedName }));
  byId('queue-paused').hidden = true;
  showActions(byId('queue-actions'), []);
  showTabs(encodedName, selection, null);
  jobItems.clear();
  byId('jobs').replaceChildren();
  const path = `jobs?queue=${encodedName}&${isJob ? 'id' : 'state'}=${selection}&`;
  return { name: 'queue', load: async (signal) => showQueue(await pager.load(path, signal), selection) };
}

function showQueue(listing: JobListing, selection: string): void {
  const { queue, jobs, schedule, time, next, nextId } = listing;
  const state = STATES.find((each) => each === selection);
  const actions = new QueueActions(queue, nextId);
  byId('queue-paused').hidden = !queue.paused;
  setText(byId('queue-facts'), describeQueue(queue, time).join(' · '));
  showActions(byId('queue-actions'), actions.ofQueue(), 'queue');
  const stored = byId<HTMLAnchorElement>('queue-schedules');
  stored.hidden = !queue.schedules;
  stored.href = `#schedules/${queue.encodedName}`;
  setText(stored, pluralize(queue.schedules, 'stored schedule'));
  byId('queue-schedule').hidden = schedule === null;
  if (schedule !== null) scheduleItem.show(schedule, queue, time, actions.ofDeclaredSchedule(schedule));
  showThroughput(queue, time);
  showTabs(queue.encodedName, selection, queue);
  showActions(
    byId('jobs-actions'),
    state === undefined ? [] : actions.ofAll(state, jobCountIn(queue, state) ?? 0),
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
  setText(byId('no-jobs'), jobs.length > 0 ? '' : whyEmpty(selection, next));
}

/** @param queue null until it has been loaded. */
function showTabs(encodedName: string, selection: string, queue: QueueSummary | null): void {
  for (const [state, tab] of tabs) {
    const size = queue && jobCountIn(queue, state);
    setText(
      tab,
      `${state.charAt(0).toUpperCase()}${state.slice(1)}${size === null ? '' : ` ${count(size)}`}`,
    );
    tab.href = queueLink({ encodedName }, state);
    tab.ariaCurrent = state === selection ? 'page' : null;
    tab.classList.toggle('problem', state === 'dead' && Boolean(size));
  }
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

function whyEmpty(selection: string, next: string | null): string {
  const state = STATES.find((each) => each === selection);
  if (state === undefined) return `Job ${selection} was not found. It may have completed.`;
  if (next !== null) return `This page has no ${state} jobs. The next one may have some.`;
  const kept =
    state === 'completed' || state === 'cancelled' ? ' Only jobs with the option keepResultMs are kept.' : '';
  return `There are no ${pager.isPaged ? 'more ' : ''}${state} jobs.${kept}`;
}
