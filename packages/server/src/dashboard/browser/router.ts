import { showKeys } from './data-view.ts';
import { byId } from './dom.ts';
import { batchPager, lockPager, queuePager, schedulePager } from './list-views.ts';
import { loadQueue } from './queue-view.ts';
import { loadStoredSchedules } from './stored-schedules-view.ts';

/** A page of the dashboard. */
export interface Route {
  /** The page is the element `#NAME-view`. */
  readonly name: string;
  /** Loads the page's data again; absent for a page that does not poll by itself. */
  readonly poll?: () => Promise<void>;
}

/** Shows the page that the URL selects, and returns it. A node with a custom state machine has only the cluster page. */
export function showCurrentRoute(hasKeyspace: boolean): Route {
  const [section = '', ...rest] = hasKeyspace ? location.hash.slice(1).split('/') : [];
  const found = resolveRoute(section, rest);
  for (const main of document.querySelectorAll('main')) main.hidden = main !== byId(`${found.name}-view`);
  const current = found.name === 'cluster' ? '#cluster' : `#${section}`;
  for (const link of byId('views').querySelectorAll('a'))
    link.ariaCurrent = link.hash === current ? 'page' : null;
  if (found.name === 'data') void showKeys();
  return found;
}

function resolveRoute(name: string, [subject, selection = '']: readonly string[]): Route {
  switch (name) {
    case 'queues':
      if (subject === undefined) return { name, poll: () => queuePager.load('queues?') };
      return { name: 'queue', poll: () => loadQueue(subject, selection) };
    case 'batches':
      if (subject === undefined) return { name, poll: () => batchPager.load('batches?') };
      return { name, poll: () => batchPager.load(`batches?batch=${subject}&run=${selection || 0}&`) };
    case 'schedules':
      if (subject !== undefined)
        return { name: 'stored', poll: () => loadStoredSchedules(subject, selection) };
      return { name, poll: () => schedulePager.load('schedules?') };
    case 'locks':
      return { name, poll: () => lockPager.load('locks?') };
    case 'data':
      return { name };
    default:
      return { name: 'cluster' };
  }
}
