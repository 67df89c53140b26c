/** The stored schedules of a queue, at `#schedules/QUEUE`, and one of them, at `#schedules/QUEUE/ID`. */
import type { StoredScheduleListing } from '@smalti/node/view';
import { shownName } from './bytes.ts';
import { byId, setChildren, setText } from './dom.ts';
import { pluralize } from './format.ts';
import { Pager } from './pager.ts';
import { QueueActions } from './queue-actions.ts';
import { queueLink } from './queue-facts.ts';
import { ScheduleItem } from './schedule-item.ts';

const pager = new Pager<StoredScheduleListing>('stored-view', showSchedules);
/**
 * The encoded name of the queue, and the encoded id of the single schedule that is shown, which is empty for
 * the list.
 */
let target = { name: '', id: '' };
let scheduleItems = new Map<string, ScheduleItem>();

byId('find-schedule').addEventListener('submit', (event) => {
  event.preventDefault();
  const input = byId<HTMLInputElement>('schedule-id');
  location.hash = `#schedules/${target.name}/${encodeURIComponent(input.value.trim())}`;
  input.value = '';
});

/** Loads the page for the queue name and the id in the URL. */
export async function loadStoredSchedules(name: string, id: string): Promise<void> {
  if (name !== target.name || id !== target.id) {
    // The buttons of the previous page must not act while the new page loads.
    scheduleItems.clear();
    byId('stored-schedules').replaceChildren();
  }
  target = { name, id };
  await pager.load(`stored-schedules?queue=${name}&${id === '' ? '' : `schedule=${id}&`}`);
}

function showSchedules({ queue, schedules, time }: StoredScheduleListing): void {
  const actions = new QueueActions(queue, () => pager.load());
  const title = byId<HTMLAnchorElement>('stored-queue');
  setText(title, shownName(queue));
  title.href = queueLink(queue);
  setText(
    byId('stored-state'),
    `The queue has ${pluralize(queue.schedules ?? 0, 'stored schedule')}. Times are in this browser's time zone.`,
  );
  scheduleItems = new Map(
    schedules.map((schedule) => {
      const link = target.id === '' ? `#schedules/${queue.encodedName}/${schedule.encodedName}` : null;
      const item = scheduleItems.get(schedule.encodedName) ?? new ScheduleItem(link);
      item.show(schedule, queue, time, actions.ofStoredSchedule(schedule));
      return [schedule.encodedName, item];
    }),
  );
  setChildren(
    byId('stored-schedules'),
    [...scheduleItems.values()].map(({ element }) => element),
  );
  const none =
    target.id === '' ? 'There are no stored schedules on this page.' : 'No stored schedule has this id.';
  setText(byId('no-schedules'), schedules.length > 0 ? '' : none);
}
