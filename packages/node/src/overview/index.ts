export { ClusterOverview } from './cluster-overview.ts';
export { CommandTimes } from './command-times.ts';
export type { ClusterView, Misfortune, RehearsalView, RehearsedNode } from './view.ts';
