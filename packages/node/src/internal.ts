/** Shared with `@smalti/server` and `@smalti/cli`. These exports are not a public API and may change in any release. */

export { syncFolder } from '@smalti/platform-node';
export { ArchiveMemory } from './archive/archive-memory.ts';
export { Archiver, type ArchiverDeps } from './archive/archiver.ts';
export { isS3Url, openArchive } from './archive/open-archive.ts';
export type { AuditOrder } from './audit/audit-entry.ts';
export { auditMade } from './audit/made-directory.ts';
export { adaptMeter } from './embedded/adapt-telemetry.ts';
export { keysOf, memberSettings } from './embedded/member-options.ts';
export { type Admitted, Gateway, type GatewayDeps, gatewayOf, type Refusal } from './gateway/gateway.ts';
export { guardedGroup, guardedHandle } from './gateway/guarded-group.ts';
export { SendWindow } from './gateway/send-window.ts';
export { TypedCalls } from './gateway/typed-calls.ts';
export { backlogOf } from './memory/backlog.ts';
export { paceCollector } from './memory/collector-pace.ts';
export { processHeap } from './memory/heap.ts';
export { allMetrics, keptDistributions } from './metrics/all-metrics.ts';
export { measure, NodeMetrics } from './metrics/node-metrics.ts';
export { Recorder } from './metrics/recorder.ts';
export { broadcastEvents } from './node/broadcast-events.ts';
export { checkDirectory, makeDirectory } from './node/data-directory.ts';
export { DirectoryStores, OtherStore, refuseHeld } from './node/directory-stores.ts';
export { DIVERGED, DIVERGED_FILE, divergedFiles, divergenceAlarm } from './node/diverged-states.ts';
export { giveUp, type Successor, successorOf } from './node/given-up-directory.ts';
export { KvNode, type NodeEvents } from './node/kv-node.ts';
export { contentOf, lockDirectory, NODE_LOCK, type Release } from './node/locked-directory.ts';
export { MACHINE_STATE } from './node/machine-host.ts';
export { otherMachine, recordedMachine, recordMachine } from './node/machine-record.ts';
export { type GroupNaming, groupsNamed, groupsOf } from './node/open-node.ts';
export type { NodeParts } from './node/parts.ts';
export { NO_KEY, PORTLESS_ID, PORTLESS_KEY, storeId } from './node/portless.ts';
export type { ProtocolDeps, ProtocolServer, Protocols, ServedSettings } from './node/protocols.ts';
export { RestoreMarker } from './node/restore-marker.ts';
export {
  beginRestore,
  CHECKPOINTS,
  finishRestore,
  isUnfinished,
  refuseUnfinished,
  refuseUsed,
} from './node/restored-directory.ts';
export { servedCheckpoints } from './node/served-checkpoints.ts';
export { type StartStage, startStage } from './node/start-stage.ts';
export { CopyFailed } from './node/store-copy.ts';
export { readStoreRecord, STORE_RECORD } from './node/store-record.ts';
export { WatchedLeases } from './node/watched-leases.ts';
export { ClusterOverview } from './overview/cluster-overview.ts';
export { CommandTimes } from './overview/command-times.ts';
export type {
  ArchiveReport,
  BackupReport,
  ClusterView,
  Misfortune,
  RehearsalView,
  RehearsedNode,
} from './overview/view.ts';
export type { Plugins } from './plugins/kinds.ts';
export { NodePlugins, type PluginStatus } from './plugins/node-plugins.ts';
export { serveSchedules } from './schedules/schedule-service.ts';
export { Access, isLoopback } from './service/access.ts';
export { splitAddress } from './service/address.ts';
export type { ArchiveStatus } from './service/archive-status.ts';
export {
  ARCHIVE_REPORT,
  type ArchiveOfNode,
  archiveReport,
  askForBackups,
  BACKUPS_FAIL,
  backupReport,
  backupTrouble,
} from './service/backup-report.ts';
export { CALL_ERROR_CODES } from './service/call-error-codes.ts';
export { catchUpHint } from './service/catch-up-hint.ts';
export { FOLLOWED, membersAsLed } from './service/followed-members.ts';
export type { KvCheckpoints, KvLease } from './service/kv-checkpoints.ts';
export { nodeTrouble } from './service/kv-memory.ts';
export {
  calendarTimeOf,
  checkedMachineOf,
  type KvGroup,
  type KvHandle,
  type KvOverview,
  type KvRehearsal,
  type KvService,
  type NodeService,
  timeOf,
  usesKeyspace,
} from './service/kv-service.ts';
export type { ServerCounts } from './service/kv-traffic.ts';
export { boundAddress, listenOn } from './service/listen.ts';
export { byName } from './service/name-order.ts';
export {
  type AnyGroup,
  isKeyspace,
  KEYSPACE_SIGNATURE,
  type MachineFactory,
  type MachineOpener,
} from './service/node-machine.ts';
export { NodeTls } from './service/node-tls.ts';
export { percentEncoded, queryJson, storedText } from './service/queue-scan.ts';
export { areSameSecret, digestOfSecret } from './service/secrets.ts';
export { showCommand } from './service/show-command.ts';
export { decodeText } from './service/text-encoding.ts';
export { isWildcard, unreachable } from './service/unreachable.ts';
export { askForWorkers, type ClusterWorkers, workerCountsOf } from './service/worker-counts.ts';
export { adminToken, typedToken } from './settings/admin-token.ts';
export { type ClientTls, clientTls, tlsFiles } from './settings/certificates.ts';
export * as checks from './settings/checks.ts';
export { LOG_LEVELS, type LogLevel, oneOf } from './settings/checks.ts';
export { readConfig } from './settings/config-file.ts';
export { checkEnvironment, type Environment } from './settings/environment.ts';
export { type GroupKeys, readKeyFile } from './settings/key-file.ts';
export { declaredMachine, openMachine } from './settings/machine-setting.ts';
export { nodeSettings } from './settings/node-settings.ts';
export { clientPassword } from './settings/passwords.ts';
export { defaultTextOf, SETTING_ROWS, SETTINGS, type Setting, type SettingKey } from './settings/schema.ts';
export type {
  AllSettings,
  MemberSettings,
  NodeSettings,
  ProcessSettings,
  StartSettings,
} from './settings/settings.ts';
export { CONFIG_MODULE, SettingsSource } from './settings/settings-source.ts';
export { checked, type Flags, take } from './settings/take.ts';
export { oddWordIn, withoutSecrets } from './settings/typing-hints.ts';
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
export { brokerOf, refuseName, TopicBroker } from './topics/topic-broker.ts';
export { typedTopics } from './topics/typed-topics.ts';
export { VERSION } from './version.ts';
