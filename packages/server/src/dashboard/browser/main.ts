import type { ClusterView } from '@smalti/node/view';
import { clusterActions } from './actions.ts';
import { openDialog } from './confirm-dialog.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { summarizeHealth } from './health.ts';
import { attentionPager, showAttentionFailure } from './list-views.ts';
import { NodeRow, showActions } from './node-row.ts';
import { type DashboardLink, otherDashboards } from './other-dashboards.ts';
import {
  showBackups,
  showCheckpoints,
  showEvents,
  showPlugins,
  showRoundTrips,
  showTraffic,
} from './panels.ts';
import { fetchJson, keepToken, knownToken, takeTokenFromAddress } from './requests.ts';
import { type Route, showCurrentRoute } from './router.ts';
import { showTaskWarnings } from './tasks-view.ts';

const POLL_INTERVAL_MS = 1_000;
/** The number of consecutive failed polls after which the page shows a notice. */
const MAX_FAILED_POLLS = 2;

/** How long an error notice stays visible. */
const NOTICE_MS = 8_000;

const nodeRows = new Map<string, NodeRow>();
let view: ClusterView | null = null;
let entriesPerSecond = 0;
let isLoadingQueues = false;
/**
 * The cluster page is polled first, whatever the URL is, because the first cluster view shows whether the
 * other pages exist.
 */
let currentRoute: Route = { name: 'cluster' };

function showCluster(seen: ClusterView): void {
  const isFirst = view === null;
  view = seen;
  const { title, more, isWell } = summarizeHealth(seen);
  setText(byId('state'), title);
  setText(byId('state-more'), more);
  byId('state').dataset.tone = isWell ? 'good' : 'bad';
  document.title = `${title} – Smalti`;
  showBackups(seen);
  showTaskWarnings(seen);
  entriesPerSecond = showTraffic(seen);
  showNodes(seen);
  showEvents(seen);
  showRoundTrips(seen);
  showCheckpoints(seen);
  showPlugins(seen);
  showServingNode(seen);
  if (isFirst) navigate();
}

function showNodes(seen: ClusterView): void {
  const shown = seen.members.map((member) => {
    const key = `${member.id}@${member.incarnation}`;
    const row = nodeRows.get(key) ?? new NodeRow();
    nodeRows.set(key, row);
    row.show(seen, member, entriesPerSecond, () => switchDashboard(seen));
    return row;
  });
  for (const [key, row] of nodeRows) if (!shown.includes(row)) nodeRows.delete(key);
  setChildren(
    byId('nodes'),
    shown.map(({ element }) => element),
  );
  const isKnown = knownToken() !== null;
  byId('actions').hidden = !isKnown;
  showActions(byId('actions'), isKnown ? clusterActions(seen) : [], '');
  setText(byId('lock'), isKnown ? 'Lock changes' : 'Unlock changes');
}

/** Shows which node serves this view, with links to the other dashboards. */
function showServingNode(seen: ClusterView): void {
  const version = seen.members.find(({ id }) => id === seen.by)?.report?.version ?? '';
  const words = `As seen by ${seen.by}. Smalti ${version}${seen.cluster === null ? '' : `, cluster ${seen.cluster.slice(0, 8)}`}`;
  const machine =
    seen.machine === undefined ? '' : `State machine ${seen.machine.name}, version ${seen.machine.version}. `;
  const places = otherDashboards(seen, location);
  const by = byId('by');
  const shown = JSON.stringify([words, machine, places, knownToken()]);
  if (by.dataset.shown === shown) return;
  by.dataset.shown = shown;
  by.replaceChildren(`${words}. ${machine}`, ...linksTo(seen, places));
}

function linksTo(seen: ClusterView, places: readonly DashboardLink[]): (Node | string)[] {
  const links = places.map((place) => make('a', { href: dashboardUrl(seen, place) }, place.id));
  return links.flatMap((link, at) => [at === 0 ? 'View from ' : ' or ', link]);
}

/** Adds the admin token to the URL in demo mode, where all nodes share one token. */
function dashboardUrl({ rehearsal }: ClusterView, { url }: DashboardLink): string {
  const token = rehearsal === null ? null : knownToken();
  return token === null ? url : `${url}#token=${encodeURIComponent(token)}`;
}

/** Navigates to another node's dashboard, because this node was killed or paused. */
function switchDashboard(seen: ClusterView): void {
  const [place] = otherDashboards(seen, location);
  if (place !== undefined) location.assign(dashboardUrl(seen, place));
}

/** Waits until the tab is visible and shows a page that polls, so that a hidden tab does not poll. */
async function untilVisible(): Promise<void> {
  while (document.hidden || (currentRoute.name !== 'cluster' && currentRoute.poll === undefined)) {
    const listening = new AbortController();
    await new Promise((resolve) => {
      document.addEventListener('visibilitychange', resolve, { signal: listening.signal });
      addEventListener('hashchange', resolve, { signal: listening.signal });
    });
    listening.abort();
  }
}

async function pollCluster(): Promise<void> {
  const seen = await fetchJson<ClusterView>('page/cluster', { token: false });
  showCluster(seen);
  // The queues must not hold up the next poll.
  if (seen.machine === undefined && seen.cluster !== null && currentRoute.name === 'cluster')
    void pollProblemQueues();
}

async function pollProblemQueues(): Promise<void> {
  if (isLoadingQueues) return;
  isLoadingQueues = true;
  await attentionPager.load('queues/attention?').catch(showAttentionFailure);
  isLoadingQueues = false;
}

async function pollForever(): Promise<never> {
  for (let failures = 0; ; ) {
    if (view !== null) await untilVisible();
    const next = new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
    try {
      await (currentRoute.poll ?? pollCluster)();
      if (failures >= MAX_FAILED_POLLS) showNotice();
      failures = 0;
    } catch (error) {
      const links = view === null ? [] : linksTo(view, otherDashboards(view, location));
      if (++failures >= MAX_FAILED_POLLS)
        showNotice(`${(error as Error).message} The data shown may be out of date. `, ...links);
    }
    await next;
  }
}

function showNotice(...words: readonly (Node | string)[]): void {
  const place = byId('notice');
  place.hidden = words.length === 0;
  if (
    place.textContent !== words.map((each) => (typeof each === 'string' ? each : each.textContent)).join('')
  ) {
    place.replaceChildren(...words);
  }
}

function navigate(): void {
  if (view === null) return;
  currentRoute = showCurrentRoute(view);
  // The cluster page has the cluster's health as its title. The other pages do not poll the health, so they
  // use their own name.
  if (currentRoute.name !== 'cluster')
    document.title = `${byId('views').querySelector('[aria-current]')?.textContent} – Smalti`;
  refresh();
}

/**
 * Updates the page without waiting for the next poll. A failure is ignored, because the next poll reports it.
 */
function refresh(): void {
  if (view !== null) showNodes(view);
  currentRoute.poll?.().catch(() => {});
}

function askForAdminToken(): void {
  openDialog({
    title: 'Unlock changes?',
    text: 'Enter the admin token to change the group and its data from this dashboard. smalti start stores it in .smalti/admin.token.',
    confirmLabel: 'Unlock',
    fields: [{ label: 'Token', kind: 'secret' }],
    act: async ([given = '']) => {
      keepToken(given.trim());
      try {
        await fetchJson('page/token');
      } catch (error) {
        keepToken(null);
        throw error;
      }
      refresh();
    },
  });
}

byId('lock').addEventListener('click', () => {
  if (knownToken() === null) return askForAdminToken();
  keepToken(null);
  refresh();
});
addEventListener('hashchange', navigate);
// Shows the errors of buttons that have no dialog.
addEventListener('unhandledrejection', ({ reason }) => {
  showNotice((reason as Error).message);
  setTimeout(() => showNotice(), NOTICE_MS);
});
takeTokenFromAddress();
void pollForever();
