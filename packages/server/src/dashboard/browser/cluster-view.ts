/** The cluster page, at `#cluster`, and the footer that names the serving node. */
import type { ClusterView } from '@smalti/node/internal/view';
import { showActions } from './action-bar.ts';
import { clusterActions } from './actions.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { type Summary, summarizeHealth } from './health.ts';
import { LagWatch } from './history.ts';
import { clearProblemQueues, loadProblemQueues } from './list-views.ts';
import { knownToken, onLockChange } from './lock.ts';
import { NodeRow } from './node-row.ts';
import { type DashboardLink, otherDashboards } from './other-dashboards.ts';
import { type Page, visitSignal } from './page-loader.ts';
import {
  showBackups,
  showCheckpoints,
  showEvents,
  showPlugins,
  showRoundTrips,
  showTraffic,
} from './panels.ts';
import { fetchJson } from './requests.ts';
import { showTaskWarnings } from './tasks-view.ts';

const nodeRows = new Map<string, NodeRow>();
const lagWatch = new LagWatch();
let view: ClusterView | null = null;

// The links to the other dashboards can contain the token.
onLockChange(() => view !== null && showServingNode(view));

/** Returns the newest view of the cluster, or null before the first one has arrived. */
export function lastClusterView(): ClusterView | null {
  return view;
}

export async function loadClusterView(signal: AbortSignal): Promise<ClusterView> {
  try {
    view = await fetchJson<ClusterView>('page/cluster', { token: null, signal });
  } catch (error) {
    if (!signal.aborted)
      showHeadline({ title: 'The state of the cluster is unknown', more: '', isWell: false });
    throw error;
  }
  showServingNode(view);
  return view;
}

export function openCluster(): Page {
  let isLoadingQueues = false;
  clearProblemQueues();
  showHeadline({ title: 'Loading…', more: '', isWell: true });
  async function load(signal: AbortSignal): Promise<void> {
    const seen = await loadClusterView(signal);
    showCluster(seen);
    if (seen.machine !== undefined || seen.cluster === null || isLoadingQueues) return;
    // The queues must not hold up the next poll.
    isLoadingQueues = true;
    void loadProblemQueues(visitSignal()).then(() => {
      isLoadingQueues = false;
    });
  }
  return { name: 'cluster', load };
}

function showHeadline({ title, more, isWell }: Summary): void {
  setText(byId('state'), title);
  setText(byId('state-more'), more);
  byId('state').dataset.tone = isWell ? 'good' : 'bad';
  document.title = `${title} – Smalti`;
}

function showCluster(seen: ClusterView): void {
  showHeadline(summarizeHealth(seen));
  showBackups(seen);
  showTaskWarnings(seen);
  showTraffic(seen);
  showNodes(seen);
  showEvents(seen);
  showRoundTrips(seen);
  showCheckpoints(seen);
  showPlugins(seen);
}

function showNodes(seen: ClusterView): void {
  lagWatch.addSample(seen);
  const shown = seen.members.map((member) => {
    const key = `${member.id}@${member.incarnation}`;
    const row = nodeRows.get(key) ?? new NodeRow();
    nodeRows.set(key, row);
    row.show(seen, member, lagWatch.entriesBehind(seen, member), () => switchDashboard(seen));
    return row;
  });
  for (const [key, row] of nodeRows) if (!shown.includes(row)) nodeRows.delete(key);
  setChildren(
    byId('nodes'),
    shown.map(({ element }) => element),
  );
  showActions(byId('actions'), clusterActions(seen));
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
  byId('notice-links').replaceChildren(...linksTo(seen, places));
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
