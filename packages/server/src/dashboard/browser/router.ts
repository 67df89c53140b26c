import type { ClusterView } from '@smalti/node/view';
import { showKeys } from './data-view.ts';
import { byId } from './dom.ts';
import { batchPager, lockPager, queuePager, schedulePager } from './list-views.ts';
import { loadQueue } from './queue-view.ts';
import { loadRows } from './rows-view.ts';
import { loadService } from './service-view.ts';
import { loadStoredSchedules } from './stored-schedules-view.ts';
import { loadTasks, showTaskWarnings } from './tasks-view.ts';

/** A page of the dashboard. */
export interface Route {
  /** The page is the element `#NAME-view`. */
  readonly name: string;
  /** Loads the page's data again; absent for a page that does not poll by itself. */
  readonly poll?: () => Promise<void>;
}

/**
 * Shows the page that the URL selects, and returns it. The state machine decides which pages exist besides
 * the cluster page.
 */
export function showCurrentRoute({ machine, isService = false }: ClusterView): Route {
  const exists = (name: string): boolean =>
    name === 'service' ? isService : name === 'cluster' || machine === undefined;
  const [section = '', ...rest] = location.hash.slice(1).split('/');
  const found = resolveRoute(exists(section) ? section : '', rest);
  byId('views').hidden = machine !== undefined && !isService;
  for (const main of document.querySelectorAll('main')) main.hidden = main !== byId(`${found.name}-view`);
  const current = found.name === 'cluster' ? '#cluster' : `#${section}`;
  for (const link of byId('views').querySelectorAll('a')) {
    link.hidden = !exists(link.hash.slice(1));
    link.ariaCurrent = link.hash === current ? 'page' : null;
  }
  // The rows do not poll the warnings about tasks, so their banners would go out of date.
  if (found.name === 'rows') showTaskWarnings({});
  if (found.name === 'data') void showKeys();
  return found;
}

function resolveRoute(name: string, [subject, ...rest]: readonly string[]): Route {
  const [selection = '', index = ''] = rest;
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
    case 'service':
      if (subject === 'rows') return { name: subject, poll: () => loadRows(selection, index) };
      if (subject === 'tasks') return { name: subject, poll: () => loadTasks(rest) };
      return { name, poll: loadService };
    case 'data':
      return { name };
    default:
      return { name: 'cluster' };
  }
}
