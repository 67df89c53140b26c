export { ClusterOverview } from './cluster-overview.ts';
export { CommandTimes } from './command-times.ts';
export type { Misfortune, RehearsalView, RehearsedNode } from './view.ts';
