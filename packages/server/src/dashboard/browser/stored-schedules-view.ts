/** The stored schedules of a queue, at `#schedules/QUEUE`, and one of them, at `#schedules/QUEUE/ID`. */
import type { StoredScheduleListing } from '@smalti/node/internal/view';
import { currentAddress, encode, goTo } from './address.ts';
import { shownName } from './bytes.ts';
import { byId, setChildren, setText } from './dom.ts';
import { pluralize } from './format.ts';
import type { Page } from './page-loader.ts';
import { Pager } from './pager.ts';
import { QueueActions } from './queue-actions.ts';
import { queueLink } from './queue-facts.ts';
import { ScheduleItem } from './schedule-item.ts';

const pager = new Pager<StoredScheduleListing>('stored-view');
let scheduleItems = new Map<string, ScheduleItem>();

byId('find-schedule').addEventListener('submit', (event) => {
  event.preventDefault();
  const input = byId<HTMLInputElement>('schedule-id');
  goTo([...currentAddress().segments.slice(0, 2), encode(input.value.trim())]);
  input.value = '';
});

/** @param id the encoded id of the single schedule that is shown, which is empty for the list. */
export function openStoredSchedules(encodedName: string, id: string): Page {
  const title = byId<HTMLAnchorElement>('stored-queue');
  setText(title, shownName({ encodedName }));
  title.href = queueLink({ encodedName });
  scheduleItems.clear();
  byId('stored-schedules').replaceChildren();
  const path = `stored-schedules?queue=${encodedName}&${id === '' ? '' : `schedule=${id}&`}`;
  return { name: 'stored', load: async (signal) => showSchedules(await pager.load(path, signal), id) };
}

function showSchedules({ queue, schedules, time }: StoredScheduleListing, id: string): void {
  const actions = new QueueActions(queue);
  setText(
    byId('stored-state'),
    `The queue has ${pluralize(queue.schedules, 'stored schedule')}. Times are in this browser's time zone.`,
  );
  scheduleItems = new Map(
    schedules.map((schedule) => {
      const link = id === '' ? `#schedules/${queue.encodedName}/${schedule.encodedName}` : null;
      const item = scheduleItems.get(schedule.encodedName) ?? new ScheduleItem(link);
      item.show(schedule, queue, time, actions.ofStoredSchedule(schedule));
      return [schedule.encodedName, item];
    }),
  );
  setChildren(
    byId('stored-schedules'),
    [...scheduleItems.values()].map(({ element }) => element),
  );
  const none = id === '' ? 'There are no stored schedules on this page.' : 'No stored schedule has this id.';
  setText(byId('no-schedules'), schedules.length > 0 ? '' : none);
}
