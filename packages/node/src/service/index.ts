export { syncFolder } from '@smalti/platform-node';
export { Access, isLoopback } from './access.ts';
export { type Address, splitAddress } from './address.ts';
export type { ArchiveStatus } from './archive-status.ts';
export {
  ARCHIVE_REPORT,
  type ArchiveOfNode,
  archiveReport,
  askForBackups,
  BACKUPS_FAIL,
  backupReport,
  backupTrouble,
} from './backup-report.ts';
export { CALL_ERROR_CODES } from './call-error-codes.ts';
export { FOLLOWED, followedMembers, membersAsLed } from './followed-members.ts';
export type { KvCheckpoints, KvLease } from './kv-checkpoints.ts';
export { type KvMemory, memoryAdvice, memoryTrouble, nodeTrouble, UNSHARED_FRACTION } from './kv-memory.ts';
export {
  calendarTimeOf,
  checkedMachineOf,
  type KvAudit,
  type KvEarlierBackups,
  type KvGroup,
  type KvHandle,
  type KvMetrics,
  type KvOverview,
  type KvRehearsal,
  type KvService,
  type KvTracer,
  type NodeService,
  timeOf,
  usesKeyspace,
} from './kv-service.ts';
export type { KvTraffic, ServerCounts } from './kv-traffic.ts';
export { byName } from './name-order.ts';
export {
  type AnyGroup,
  type GroupOf,
  type HandWrittenMachine,
  isKeyspace,
  KEYSPACE_SIGNATURE,
  type MachineContext,
  type MachineFactory,
  type MachineOpener,
  type NodeMachine,
} from './node-machine.ts';
export { type Certificate, NodeTls } from './node-tls.ts';
export { MAX_QUEUES_SCANNED, percentEncoded, queryJson, scanQueues, storedText } from './queue-scan.ts';
export { areSameSecret, digestOfSecret } from './secrets.ts';
export { showCommand } from './show-command.ts';
export { decodeText, encodingOf, type TextEncoding } from './text-encoding.ts';
export { isOwnAddress, isWildcard, unreachable } from './unreachable.ts';
export { askForWorkers, type ClusterWorkers, WORKERS, workerCountsOf } from './worker-counts.ts';
