export { ClusterOverview } from './cluster-overview.ts';
export { CommandTimes } from './command-times.ts';
export type {
  ArchiveReport,
  BackupReport,
  ClusterView,
  Misfortune,
  RehearsalView,
  RehearsedNode,
} from './view.ts';
