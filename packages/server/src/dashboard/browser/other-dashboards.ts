import type { ClusterView } from '@smalti/node/internal/view';

/** The dashboard URL of another node. */
export interface DashboardLink {
  readonly id: string;
  readonly url: string;
}

/**
 * Returns the dashboards of the other running nodes. Outside demo mode, their URLs can be derived only if
 * this page was reached directly, at the node's own port and without a prefix.
 *
 * @param here the `location` of this page.
 */
export function otherDashboards(
  view: ClusterView,
  here: Pick<URL, 'protocol' | 'port' | 'pathname'>,
): DashboardLink[] {
  if (view.rehearsal !== null) {
    const running = view.rehearsal.nodes.filter(({ id, state }) => id !== view.by && state === 'runs');
    return running.map(({ id, http }) => ({ id, url: `${here.protocol}//${http}/` }));
  }
  const own = view.members.find(({ id }) => id === view.by)?.report;
  if (own == null || here.pathname !== '/' || portOf(own.http) !== here.port) return [];
  return view.members.flatMap(({ id, address, report }) => {
    // Skip nodes that serve no HTTP, or serve it only on their loopback interface.
    if (id === view.by || report === null || report.http === '') return [];
    if (isLocal(report.http) && !isLocal(address)) return [];
    const url = `${report.isSecure ? 'https' : 'http'}://${hostOf(address)}:${portOf(report.http)}/`;
    return URL.canParse(url) ? [{ id, url }] : [];
  });
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'));
}

function portOf(address: string): string {
  return address.slice(address.lastIndexOf(':') + 1);
}

function isLocal(address: string): boolean {
  return /^(?:127\.|\[::1\]|localhost:)/.test(address);
}
