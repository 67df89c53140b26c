import type { ClusterView } from '@smalti/node/internal/view';
import { currentAddress } from './address.ts';
import { lastClusterView, loadClusterView, openCluster } from './cluster-view.ts';
import { openData } from './data-view.ts';
import { byId } from './dom.ts';
import { openBatches, openLocks, openQueues, openSchedules } from './list-views.ts';
import { type Page, showPage } from './page-loader.ts';
import { openQueue } from './queue-view.ts';
import { openRows } from './rows-view.ts';
import { openService } from './service-view.ts';
import { openStoredSchedules } from './stored-schedules-view.ts';
import { openTasks, showTaskWarnings } from './tasks-view.ts';

/**
 * The cluster is loaded first, whatever the address is, because its state machine decides which pages exist.
 */
const FIRST_PAGE: Page = { name: 'cluster', load: (signal) => loadClusterView(signal).then(showCurrentPage) };

/** Opens the page that the address selects. */
export function showCurrentPage(): void {
  const view = lastClusterView();
  showPage(view === null ? FIRST_PAGE : openAddress(view));
}

function openAddress({ machine, isService = false }: ClusterView): Page {
  const exists = (name: string): boolean =>
    name === 'service' ? isService : name === 'cluster' || machine === undefined;
  const [section = '', ...rest] = currentAddress().segments;
  const page = openPage(exists(section) ? section : '', rest);
  byId('views').hidden = machine !== undefined && !isService;
  const current = page.name === 'cluster' ? '#cluster' : `#${section}`;
  for (const link of byId('views').querySelectorAll('a')) {
    link.hidden = !exists(link.hash.slice(1));
    link.ariaCurrent = link.hash === current ? 'page' : null;
    // The cluster page replaces this title with the cluster's health.
    if (link.hash === current) document.title = `${link.textContent} – Smalti`;
  }
  // The rows do not poll the warnings about tasks, so their banners would go out of date.
  if (page.name === 'rows') showTaskWarnings({});
  return page;
}

function openPage(section: string, segments: readonly string[]): Page {
  const [subject, ...rest] = segments;
  const [selection = ''] = rest;
  switch (section) {
    case 'queues':
      return subject === undefined ? openQueues() : openQueue(subject, selection);
    case 'batches':
      return openBatches(subject === undefined ? '' : `batch=${subject}&run=${selection || 0}&`);
    case 'schedules':
      return subject === undefined ? openSchedules() : openStoredSchedules(subject, selection);
    case 'locks':
      return openLocks();
    case 'service':
      if (subject === 'rows') return openRows(rest);
      return subject === 'tasks' ? openTasks(rest) : openService();
    case 'data':
      return openData(segments);
    default:
      return openCluster();
  }
}
