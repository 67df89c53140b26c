import { setTimeout as sleep } from 'node:timers/promises';
import type {
  BatchListing,
  JobListing,
  JobsChanged,
  Listing,
  QueueListing,
  ScheduleListing,
} from '@smalti/node/internal/view';
import { type AdminRequest, asList, type Body, type Failure } from '../requests/http-request.ts';
import { printFailure } from '../requests/print-failure.ts';
import type { AdminSettings } from '../settings/admin-settings.ts';
import type { ChangeCommand, JobCommand, ListCommand } from '../settings/job-command.ts';
import { jsonText, printable, printableLines } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { type MeasuredQueue, showChange, showListing } from './job-views.ts';
import { listTasks } from './list-tasks.ts';
import { encodeQuery, MAX_ROWS_PER_REQUEST } from './listing-requests.ts';
import { sendToAny } from './send-to-any.ts';

class RequestFailed extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.message);
    this.failure = failure;
  }
}

/**
 * Runs a command on queues, jobs, batches, schedules, tasks or locks, and prints the outcome. Returns the
 * exit code.
 */
export async function runJobCommand(
  command: JobCommand,
  settings: AdminSettings,
  output: Output,
): Promise<number> {
  if (command.name === 'tasks') return await listTasks(command, settings, output);
  try {
    return 'limit' in command
      ? await list(command, settings, output)
      : await change(command, settings, output);
  } catch (error) {
    if (error instanceof RequestFailed) return printFailure(error.failure, settings.json, output);
    throw error;
  }
}

async function list(
  command: Exclude<ListCommand, { name: 'tasks' }>,
  settings: AdminSettings,
  output: Output,
): Promise<number> {
  let listing = await readPages(command, settings);
  if (command.name === 'queues' && command.sampleMs > 0) {
    await sleep(command.sampleMs);
    listing = withThroughput(listing as QueueListing, (await readPages(command, settings)) as QueueListing);
  }
  if (command.name === 'jobs' && command.id !== null && (listing as JobListing).jobs.length === 0) {
    const message = `job ${command.id} not found in queue ${command.queue}: it may have completed`;
    throw new RequestFailed({ code: 'NOT_FOUND', message, outcome: null, reason: null });
  }
  if (command.name === 'batches' && command.batch !== null && !(listing as BatchListing).batches.length) {
    const message = `batch ${command.batch} not found: it may have expired; smalti batches lists the names`;
    throw new RequestFailed({ code: 'NOT_FOUND', message, outcome: null, reason: null });
  }
  if (
    command.name === 'schedules' &&
    command.schedule !== null &&
    !(listing as ScheduleListing).schedules.length
  ) {
    const place =
      command.queue === null ? '; for a stored schedule, add --queue' : ` in queue ${command.queue}`;
    const message = `schedule ${command.schedule} not found${place}`;
    throw new RequestFailed({ code: 'NOT_FOUND', message, outcome: null, reason: null });
  }
  if (settings.json) output.out(jsonText(listing));
  else {
    output.out(showListing(command, listing));
    const more = listing.next === null ? [] : [`There are more ${command.name}: raise --limit to see them.`];
    for (const notice of [...listing.notices, ...more]) output.error(printableLines(notice));
  }
  return ExitCode.done;
}

/**
 * Fetches the pages of a listing up to the command's limit, and concatenates them. Each page has its rows in
 * the field that is named after the command.
 */
async function readPages(command: ListCommand, settings: AdminSettings): Promise<Listing> {
  const rows: Body[] = [];
  for (let after: string | null = null; ;) {
    const parameters = after === null ? [] : [`after=${after}`];
    const limit = Math.min(MAX_ROWS_PER_REQUEST, command.limit - rows.length);
    const isStored = command.name === 'schedules' && command.queue !== null;
    if (command.name === 'jobs')
      parameters.push(encodeQuery({ queue: command.queue, state: command.state, id: command.id, limit }));
    if (command.name === 'batches') parameters.push(encodeQuery({ batch: command.batch, limit }));
    if (command.name === 'schedules')
      parameters.push(
        encodeQuery({ queue: command.queue, schedule: command.schedule, limit: isStored ? limit : null }),
      );
    const path = `/${isStored ? 'stored-' : ''}${command.name}?${parameters.join('&')}`;
    const body = await send(settings, { method: 'GET', path });
    const page = body as unknown as Listing;
    rows.push(...asList(body[command.name]));
    after = rows.length > command.limit ? cursorOf(rows[command.limit - 1]) : page.next;
    if (after === null || rows.length >= command.limit)
      return { ...page, [command.name]: rows.slice(0, command.limit), next: after };
  }
}

/**
 * Returns the pagination cursor that continues after this queue, lock or schedule. Schedules are sorted by
 * queue.
 */
function cursorOf(row: Body = {}): string {
  return String(((row.queue ?? row) as Body).encodedName);
}

function withThroughput(before: QueueListing, now: QueueListing): QueueListing {
  const earlier = new Map(before.queues.map(({ encodedName, totals }) => [encodedName, totals]));
  const seconds = Math.max(1, now.time - before.time) / 1_000;
  const queues = now.queues.map((queue): MeasuredQueue => {
    const rate = (outcome: 'completed' | 'failed'): number =>
      Math.max(0, queue.totals[outcome] - (earlier.get(queue.encodedName) ?? queue.totals)[outcome]) /
      seconds;
    return { ...queue, perSecond: { completed: rate('completed'), failed: rate('failed') } };
  });
  return { ...now, queues };
}

async function change(command: ChangeCommand, settings: AdminSettings, output: Output): Promise<number> {
  const query = encodeQuery({
    queue: command.queue,
    schedule: 'schedule' in command ? command.schedule : null,
    key: 'key' in command ? command.key : null,
    for: 'forMs' in command ? command.forMs : null,
    ...('ids' in command ? { id: command.ids.join() || null, state: command.state } : {}),
    ...('filter' in command ? command.filter : {}),
    timeout: settings.timeoutMs,
  });
  const path = `${buildPath(command)}?${query}`;
  const isAdditive = command.name === 'run-schedule' || 'key' in command || 'filter' in command;
  const answer = (await send(settings, { method: 'POST', path, isAdditive })) as unknown as JobsChanged;
  output.out(settings.json ? jsonText(answer) : `${printable(showChange(command, answer))}\n`);
  const isComplete = answer.done && (!('ids' in command) || answer.changed >= new Set(command.ids).size);
  return isComplete ? ExitCode.done : ExitCode.failed;
}

function buildPath(command: ChangeCommand): string {
  const [action, subject] = command.name.split('-');
  if ('filter' in command) return `/admin/tasks/${action}-all`;
  if ('forMs' in command && command.forMs !== null) return '/admin/queues/pause-for';
  if ('schedule' in command && command.queue !== null) return `/admin/stored-schedules/${action}`;
  return `/admin/${subject?.replace(/s?$/, 's')}/${action}`;
}

async function send(settings: AdminSettings, request: Omit<AdminRequest, 'body'>): Promise<Body> {
  const answer = await sendToAny(settings, { ...request, body: null, checkWith: 'audit' });
  if (!answer.ok) throw new RequestFailed(answer.failure);
  return answer.body;
}
