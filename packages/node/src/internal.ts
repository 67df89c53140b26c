/**
 * Shared with `@smalti/server` and `@smalti/cli`. These exports are not a public API and may change in any
 * release.
 */

export { ignoreInGit, processHeap } from '@smalti/platform-node/internal';
export { describeCluster, describeOrigin } from './archive/archive-labels.ts';
export { ArchiveMemory } from './archive/archive-memory.ts';
export { Archiver, type ArchiverDeps } from './archive/archiver.ts';
export { isS3Url, openArchive } from './archive/open-archive.ts';
export type { AuditOrder } from './audit/audit-entry.ts';
export { auditCreation } from './audit/audit-log.ts';
export { markAbandoned, readSuccessor, type Successor } from './data-directory/abandoned-marker.ts';
export { realPath, refuseBuildOutput } from './data-directory/build-output.ts';
export { checkDirectory, makeDirectory } from './data-directory/create.ts';
export { DirectoryStores, refuseLocked, StoreMismatch } from './data-directory/directory-stores.ts';
export { divergedFiles, divergenceAlarm } from './data-directory/diverged-states.ts';
export {
  HELD_LOCK_FILE,
  isLogFile,
  NODE_CONTENTS,
  NODE_FILES,
  NODE_FOLDERS,
  NODE_LOCK,
  type OwnContents,
  showsNodeDirectory,
} from './data-directory/layout.ts';
export { listDirectory, lockDirectory, type Release } from './data-directory/lock.ts';
export { machineMismatch, recordedMachine, recordMachine } from './data-directory/machine-record.ts';
export { findOwner, readStoreRecord, storeId } from './data-directory/owner.ts';
export { createRestoreMarker, readRestoredCluster } from './data-directory/restore-marker.ts';
export {
  beginRestore,
  finishRestore,
  isUnfinished,
  refuseUnfinished,
  refuseUsed,
  type UnfinishedRestore,
} from './data-directory/restore-target.ts';
export { CopyFailed } from './data-directory/store-copy.ts';
export { adaptMeter } from './embedded/adapt-telemetry.ts';
export type { MemberOptions } from './embedded/generated/options.ts';
export { memberSettings, parseKeys } from './embedded/member-options.ts';
export { type Member, openMember } from './embedded/open-member.ts';
export { catchUpHint } from './gateway/catch-up-hint.ts';
export { type Admitted, Gateway, type GatewayDeps, type Refusal } from './gateway/gateway.ts';
export { guardedGroup, guardedHandle } from './gateway/guarded-group.ts';
export { SendWindow } from './gateway/send-window.ts';
export { TypedCalls } from './gateway/typed-calls.ts';
export {
  type AnyGroup,
  isKeyspace,
  KEYSPACE_SIGNATURE,
  type MachineFactory,
  type MachineOpener,
} from './machine/node-machine.ts';
export { percentEncoded, queryJson, storedText } from './machine/queue-scan.ts';
export { findBacklog } from './memory/backlog.ts';
export { paceCollector } from './memory/collector-pace.ts';
export { nodeTrouble } from './memory/kv-memory.ts';
export { allMetrics, histogramBounds } from './metrics/all-metrics.ts';
export { type MetricDescription, metricDescriptions } from './metrics/metric-reference.ts';
export { measure, NodeMetrics } from './metrics/node-metrics.ts';
export { Recorder } from './metrics/recorder.ts';
export { isLoopback, splitAddress } from './network/address.ts';
export { boundAddress, listenOn } from './network/listen.ts';
export { NodeTls } from './network/node-tls.ts';
export { hostOf, isWildcard, whyUnreachable } from './network/reachability.ts';
export { ClusterOverview } from './overview/cluster-overview.ts';
export {
  ARCHIVE_REPORT,
  archiveReport,
  askForBackups,
  BACKUPS_FAIL,
  backupTrouble,
} from './peer-queries/backup-report.ts';
export { askForWorkers, type ClusterWorkers } from './peer-queries/cluster-workers.ts';
export { MEMBER_PROGRESS, membersWithProgress } from './peer-queries/member-progress.ts';
export { notifyNamedMaster } from './peer-queries/named-master.ts';
export type { Plugins } from './plugins/kinds.ts';
export { PLUGIN_KINDS } from './plugins/kinds.ts';
export { NodePlugins, type PluginStatus } from './plugins/node-plugins.ts';
export { broadcastEvents } from './runtime/broadcast-events.ts';
export { startWhenDirectoryIsFree } from './runtime/directory-wait.ts';
export { NO_KEY, PORTLESS_ID, PORTLESS_KEY } from './runtime/no-peer-port.ts';
export { NODE_DEPS_FIELDS, type NodeDeps } from './runtime/node-deps.ts';
export { type NodeEvents, NodeRuntime } from './runtime/node-runtime.ts';
export { deriveGroupIds, type GroupNaming, groupCandidates } from './runtime/open-node.ts';
export { type StartStage, startStage } from './runtime/readiness.ts';
export { createResultTrimmer } from './runtime/result-trimmer.ts';
export { servedCheckpoints } from './runtime/served-checkpoints.ts';
export { WatchedLeases } from './runtime/watched-leases.ts';
export { refuseWeakKey } from './runtime/weak-key.ts';
export { Access } from './servers/access.ts';
export type { ProtocolDeps, ProtocolServer, Protocols, ServedSettings } from './servers/protocols.ts';
export { areSameSecret, digestOfSecret } from './servers/secrets.ts';
export type { ArchiveStatus } from './service/archive-status.ts';
export { CALL_ERROR_CODES } from './service/call-error-codes.ts';
export { CommandTimes } from './service/command-times.ts';
export { readIndexReports, toIndexReport } from './service/index-reports.ts';
export type { KvCheckpoints, KvLease } from './service/kv-checkpoints.ts';
export {
  calendarTimeOf,
  type KvDemoMode,
  type KvGroup,
  type KvHandle,
  type KvOverview,
  type KvService,
  type NodeService,
  type ServerCounts,
  timeOf,
  usesKeyspace,
} from './service/node-service.ts';
export { whyNotServing } from './service/serving.ts';
export { readTaskHold } from './service/task-hold.ts';
export { readUnhandledTasks } from './service/unhandled-tasks.ts';
export { VERSION } from './service/version.ts';
export { WorkerCounts } from './service/worker-counts.ts';
export { adminToken, parseTokenArgument } from './settings/admin-token.ts';
export { type ClientTls, clientTls, tlsFiles } from './settings/certificates.ts';
export * as checks from './settings/checks.ts';
export { LOG_LEVELS, type LogLevel, oneOf } from './settings/checks.ts';
export { readConfig } from './settings/config-file.ts';
export { checkEnvironment, type Environment } from './settings/environment.ts';
export { checked, type Flags, readFlag } from './settings/flag-values.ts';
export { type GroupKeys, readKeyFile } from './settings/key-file.ts';
export { declaredMachine, openMachine } from './settings/machine-setting.ts';
export { readNamedFile } from './settings/named-file.ts';
export { nodeSettings } from './settings/node-settings.ts';
export { clientPassword } from './settings/passwords.ts';
export { printable, printableKey } from './settings/printable.ts';
export {
  formatDefault,
  SETTING_ROWS,
  SETTINGS,
  type ServerLimits,
  type Setting,
  type SettingKey,
  type SettingNames,
  settingNames,
} from './settings/schema.ts';
export type {
  AllSettings,
  MemberSettings,
  NodeSettings,
  ProcessSettings,
  StartSettings,
} from './settings/settings.ts';
export {
  CONFIG_MODULE,
  isTransportPlugin,
  PROGRAM_PLUGINS,
  SettingsSource,
} from './settings/settings-source.ts';
export { showCommand } from './settings/shell-quoting.ts';
export { decodeText } from './settings/text-encoding.ts';
export {
  durationWarning,
  findInvisibleTypo,
  findMistypedArgument,
  withoutSecrets,
} from './settings/typing-hints.ts';
export { UsageError } from './settings/usage-error.ts';
export { CommandTracer } from './telemetry/command-tracer.ts';
export { openTelemetryOfProcess } from './telemetry/open-telemetry-api.ts';
export { reportMetrics } from './telemetry/report-metrics.ts';
export { checkGrants, GRANTS } from './tickets/grants.ts';
export { DEFAULT_TICKET_TTL_MS, signTicket, ticketTtl } from './tickets/issue-ticket.ts';
export { JwtValidator } from './tickets/jwt-validator.ts';
export { Ticket, ticketExpired } from './tickets/ticket.ts';
export { signingKeyIn } from './tickets/ticket-keys.ts';
export { matchesGlob } from './topics/glob.ts';
export { RemoteWaiters } from './topics/remote-waiters.ts';
export {
  type ChannelKind,
  matchBudget,
  matchesChannel,
  type Subscriber,
  type SubscriptionKind,
  type TopicDelivery,
} from './topics/subscribers.ts';
export { refuseName, TopicBroker } from './topics/topic-broker.ts';
export { typedTopics } from './topics/typed-topics.ts';
export { byName } from './view/natural-order.ts';
export type {
  ArchiveReport,
  BackupReport,
  ClusterView,
  DemoFault,
  DemoNode,
  DemoView,
} from './view/view.ts';
