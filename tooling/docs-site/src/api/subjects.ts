/** Decides which entry points the API reference covers, and on which page a declaration appears. */
import { posix } from 'node:path';
import type { Package } from '@smalti/repo-checks';

export const API_FOLDER = 'docs/api';
export const API_INDEX = `${API_FOLDER}/README.md`;

/**
 * Entry points without entries: internals, commands, and the parts from which `smalti` is assembled. Their
 * types still get entries when a public signature uses them.
 */
const UNLISTED =
  /\/internal(\/|$)|^create-|^@smalti\/(cli|collections|core-internal|keyspace|node|server|wire)(\/|$)/;

/**
 * An export of this entry point gets an entry only if a public signature uses it, or another entry point
 * exports it too.
 */
export const TYPES_ENTRY_POINT = 'smalti/types';

/** Returns whether an entry point belongs to the package `smalti`, which is all that the README installs. */
export const isBundled = (entryPoint: string): boolean => !entryPoint.startsWith('@');

export const isForApplications = (entryPoint: string): boolean =>
  isBundled(entryPoint) && entryPoint !== 'smalti/toolkit' && entryPoint !== TYPES_ENTRY_POINT;

/**
 * These exports of unlisted entry points do get entries, because the documentation tells programs to use
 * them.
 */
export const SELECTED_EXPORTS: Readonly<Record<string, readonly string[]>> = {
  '@smalti/cli': ['runCommand'],
  '@smalti/keyspace': ['KvMachine'],
  '@smalti/node': ['adaptMeter', 'adaptTracer', 'KvMachine'],
  '@smalti/server': ['adaptMeter', 'adaptTracer', 'KvMachine', 'protocols'],
  '@smalti/server/command': ['runCommand'],
};

/** Only these members of these classes get entries. The others serve the runtime and the protocol servers. */
export const SELECTED_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  KvMachine: ['constructor', 'apply', 'query', 'size', 'memory', 'time'],
};

/** Public signatures name these types, but a program only passes their values on. They get no entries. */
export const OPAQUE_TYPES: ReadonlySet<string> = new Set([
  // The encoded operations of the key-value machine.
  'KvCommand',
  'KvCondition',
  'KvPlainCommand',
  'KvQuery',
  'KvResult',
  // The table from which the options are derived.
  'Parsed',
  'SettingKey',
  // Collaborators of exported classes.
  'AttachedGroup',
  'CallsTo',
  'CheckedMachine',
  'Dial',
  'Evaluate',
  'Heap',
  'IdlePacer',
  'LinkSession',
  'Member',
  'OpenSession',
  'Protocols',
  'RefusalReporter',
  'Subtree',
  // Structural copies of types that have entries, or that OpenTelemetry documents.
  'JobSpan',
  'OpenTelemetryMeter',
  'OpenTelemetryTracer',
  'SmaltiMap',
  'SmaltiRateLimiter',
  'SmaltiTopic',
]);

/**
 * Returns the source file of each public entry point by its import specifier, with those of `smalti` first.
 */
export function publicEntryPoints(packages: readonly Package[]): Map<string, string> {
  const all = packages
    .filter(({ folder }) => folder.startsWith('packages/'))
    .flatMap(({ folder, manifest }) =>
      Object.entries(manifest.exports ?? {}).flatMap(([entry, target]): [string, string][] => {
        const source = (target as Record<string, string>)['@smalti/source'];
        const name = manifest.name + entry.slice(1);
        return source === undefined || (UNLISTED.test(name) && !(name in SELECTED_EXPORTS))
          ? []
          : [[name, posix.join(folder, source)]];
      }),
    );
  return new Map(all.sort(([a], [b]) => Number(isBundled(b)) - Number(isBundled(a))));
}

export interface Subject {
  readonly file: string;
  readonly title: string;
  /** The pages that teach the subject, by link text. The paths are relative to `docs`. */
  readonly guides: Readonly<Record<string, string>>;
  /** The names of the entries with which the page starts, in the order in which a reader needs them. */
  readonly main: readonly string[];
  /**
   * Prefixes of source paths, without `packages/` and `src/`. The longest matching prefix of all subjects
   * wins.
   */
  readonly sources: readonly string[];
}

/** A part of the reference, with the pages for one kind of reader. */
export interface Part {
  readonly title: string;
  readonly introduction: string;
  readonly subjects: readonly Subject[];
}

/** This page takes the exports for applications whose sources belong to a subject of the toolkit. */
export const COMMON: Subject = {
  file: 'common.md',
  title: 'Errors, codecs, ticket validators and discovery',
  guides: { Errors: 'reference/errors.md', Tickets: 'guides/tickets.md' },
  main: ['SmaltiError', 'RejectCommand', 'Codec', 'jsonCodec', 'TicketValidator', 'Discovery'],
  sources: [],
};

/**
 * This page takes the entries that no application needs, but whose sources belong to a subject for
 * applications.
 */
export const RUNTIME: Subject = {
  file: 'runtime.md',
  title: 'Building blocks of members and machines',
  guides: { '@smalti/node': '../packages/node/README.md', '@smalti/server': '../packages/server/README.md' },
  main: ['runCommand'],
  sources: [],
};

export const APPLICATION_API: Part = {
  title: 'Application API',
  introduction:
    'These pages cover the exports of `smalti`, `smalti/client`, `smalti/react`, `smalti/testing`, `smalti/s3` and `smalti/adapters/*`, and the types that those exports use.',
  subjects: [
    {
      file: 'smalti.md',
      title: 'Opening a member',
      guides: { Manual: 'start/manual.md' },
      main: ['openSmalti', 'Smalti', 'Collections', 'SmaltiOptions', 'sharedSmalti'],
      sources: ['smalti/', 'node/', 'server/', 'cli/', 'collections/facade/', 'keyspace/machine/machine'],
    },
    {
      file: 'collections.md',
      title: 'Collections and transactions',
      guides: {
        Collections: 'guides/collections.md',
        Transactions: 'guides/transactions.md',
        Watches: 'guides/watches.md',
      },
      main: [
        'ReplicatedMap',
        'ReplicatedSet',
        'ReplicatedVec',
        'ReplicatedCell',
        'ReplicatedOnce',
        'ReplicatedPriorityQueue',
        'Transaction',
        'Mirror',
      ],
      sources: ['collections/', 'keyspace/'],
    },
    {
      file: 'coordination.md',
      title: 'Locks, elections, topics and rate limiters',
      guides: {
        'Locks and elections': 'guides/locks.md',
        Topics: 'guides/topics.md',
        'Rate limiter': 'guides/rate-limiter.md',
      },
      main: ['Lock', 'Held', 'LockOptions', 'Topic', 'TopicSubscription', 'RateLimiter', 'RateLimit'],
      sources: ['collections/locks/', 'collections/topics/', 'collections/rate-limits/'],
    },
    {
      file: 'jobs.md',
      title: 'Jobs, batches and schedules',
      guides: {
        Jobs: 'guides/jobs.md',
        'Batches and steps': 'guides/batches.md',
        Schedules: 'guides/schedules.md',
      },
      main: [
        'WorkQueue',
        'Job',
        'PutOptions',
        'JobOptions',
        'WorkOptions',
        'WorkQueueOptions',
        'DeadJobs',
        'Batch',
        'StoredSchedules',
      ],
      sources: ['collections/jobs/', 'keyspace/types/jobs/'],
    },
    {
      file: 'services.md',
      title: 'Services and defined machines',
      guides: {
        'Define a service': 'services/define.md',
        Indexes: 'services/indexes.md',
        Tasks: 'services/tasks.md',
        'Define a machine': 'services/define-machine.md',
      },
      main: [
        'defineService',
        'ServiceDeclaration',
        'mapOf',
        'MachineMap',
        'ReadonlyMachineMap',
        'ServiceContext',
        'ServiceMember',
        'defineMachine',
      ],
      sources: ['machine/', 'smalti/service-', 'smalti/machine-'],
    },
    {
      file: 'client.md',
      title: 'Clients',
      guides: { Clients: 'guides/client.md', 'Clients of a service': 'services/clients.md' },
      main: ['connectSmalti', 'ConnectOptions', 'SmaltiClient', 'connectService', 'ServiceClient'],
      sources: ['client/'],
    },
    {
      file: 'react.md',
      title: 'React',
      guides: { 'React and Next.js': 'services/clients.md#react' },
      main: ['createHooks', 'ReactHooks', 'SmaltiProviderProps', 'LiveOptions'],
      sources: ['smalti/react'],
    },
    {
      file: 'adapters.md',
      title: 'Adapters',
      guides: { Adapters: 'guides/adapters.md' },
      main: ['SmaltiSessionStore', 'SmaltiKeyvStore', 'SmaltiRateLimitStore', 'createAdapter'],
      sources: ['adapters/'],
    },
    {
      file: 'testing.md',
      title: 'Test clusters',
      guides: { 'Testing your application': 'guides/testing.md', 'Test a service': 'services/testing.md' },
      main: ['testCluster', 'TestCluster', 'TestClusterOptions', 'testService', 'TestService', 'explore'],
      sources: ['smalti/testing/'],
    },
    {
      file: 'machines.md',
      title: 'Hand-written state machines',
      guides: { 'Hand-written state machines': 'toolkit/hand-written-machines.md' },
      main: [
        'StateMachine',
        'ApplyContext',
        'BatchingMachine',
        'TimedMachine',
        'CalendarMachine',
        'SnapshotStateMachine',
        'Snapshot',
      ],
      sources: ['core/contracts/machine/'],
    },
    {
      file: 's3.md',
      title: 'The archive in S3',
      guides: { Backups: 'operating/backup.md', 'Setting up S3': 'reference/backups.md#s3' },
      main: ['s3Archive', 'S3ArchiveOptions'],
      sources: ['storage-s3/'],
    },
    COMMON,
  ],
};

const TOOLKIT_API: Part = {
  title: 'Toolkit and plugin API',
  introduction:
    'These pages cover `smalti/toolkit` and the separate `@smalti/*` packages. You need them to compose a node, to use its Raft group directly, or to write a plugin.',
  subjects: [
    {
      file: 'group.md',
      title: 'Nodes and groups',
      guides: { 'Compose a node': 'toolkit/embedding.md' },
      main: [
        'composeNode',
        'ComposeOptions',
        'ComposedNode',
        'ComposedJoinOptions',
        'Group',
        'GroupHandle',
        'Members',
      ],
      sources: ['raft/', 'core-internal/'],
    },
    {
      file: 'status.md',
      title: 'Status and events',
      guides: { Monitoring: 'operating/monitoring.md' },
      main: ['GroupStatus', 'GroupEvent', 'GroupEventBody'],
      sources: ['raft/api/status', 'raft/api/events', 'raft/api/sync'],
    },
    {
      file: 'state-sync.md',
      title: 'Sync strategies',
      guides: { 'Write a sync strategy': 'toolkit/state-sync.md' },
      main: [
        'StateSync',
        'SyncSession',
        'SyncProvider',
        'SyncContext',
        'SyncSessionContext',
        'SyncProviderContext',
        'autoSync',
        'logReplay',
        'snapshotSync',
      ],
      sources: ['core/contracts/sync/', 'auto-sync/', 'log-replay/', 'snapshot-sync/'],
    },
    {
      file: 'sync-kit.md',
      title: 'Building blocks for sync strategies',
      guides: { 'Write a sync strategy': 'toolkit/state-sync.md' },
      main: ['asyncSession', 'AsyncSessionContext', 'importItems'],
      sources: ['sync-kit/'],
    },
    {
      file: 'storage.md',
      title: 'Log stores and checkpoint stores',
      guides: { 'Log stores': 'toolkit/storage.md', 'Checkpoint stores': 'toolkit/checkpoint-stores.md' },
      main: [
        'LogStore',
        'GroupLog',
        'storeOver',
        'LogMedium',
        'SnapshotStore',
        'snapshotStoreOver',
        'CheckpointMedium',
        'openWal',
        'openChunks',
      ],
      sources: [
        'core/contracts/storage/',
        'core/building-blocks/storage/',
        'core/building-blocks/steps/',
        'storage-',
      ],
    },
    {
      file: 'checkpoints.md',
      title: 'Checkpoint trees',
      guides: { Checkpoints: 'reference/checkpoints.md' },
      main: ['ChunkPlan', 'walkTree', 'verifyCheckpoint'],
      sources: ['core/building-blocks/checkpoint/'],
    },
    {
      file: 'archives.md',
      title: 'Archives and backups',
      guides: { Backups: 'operating/backup.md' },
      main: ['CheckpointArchive', 'writeBackup', 'verifyBackup', 'restoreBackup'],
      sources: ['core/contracts/archive/', 'backup/'],
    },
    {
      file: 'transports.md',
      title: 'Transports',
      guides: { Transports: 'toolkit/transports.md' },
      main: ['Transport', 'StreamLinks', 'ByteStream', 'wsTransport', 'WsTransportOptions'],
      sources: ['core/contracts/transport/', 'core/building-blocks/transport/', 'transport-'],
    },
    {
      file: 'platform.md',
      title: 'Clocks, disks and other ports',
      guides: { 'Compose a node': 'toolkit/embedding.md' },
      main: ['nodePlatform', 'NodePlatformOptions', 'Clock', 'Scheduler', 'Disk', 'Logger'],
      sources: ['core/ports/', 'platform-node/'],
    },
    {
      file: 'core.md',
      title: 'Identifiers, buffers and other contracts',
      guides: { Plugins: 'toolkit/plugins.md' },
      main: ['PluginDescriptor', 'Cursor', 'Entry', 'ByteWriter', 'ByteReader'],
      sources: ['core/', 'wire/'],
    },
    RUNTIME,
    {
      file: 'compliance.md',
      title: 'Compliance suites',
      guides: { Plugins: 'toolkit/plugins.md', 'Compliance suites': 'reference/compliance.md' },
      main: ['registerCases', 'stateMachineSuite', 'stateSyncSuite', 'logStoreSuite', 'transportSuite'],
      sources: ['compliance/'],
    },
    {
      file: 'simulator.md',
      title: 'Simulator',
      guides: { '@smalti/simulator': '../packages/simulator/README.md' },
      main: ['Simulation', 'SimulationOptions', 'SimNode', 'SimNetwork', 'SimDisk'],
      sources: ['simulator/'],
    },
  ],
};

export const PARTS: readonly Part[] = [APPLICATION_API, TOOLKIT_API];
export const SUBJECTS: readonly Subject[] = PARTS.flatMap(({ subjects }) => subjects);

/** Returns the subject of a source file or package folder, given its path from the repository root. */
export function findSubject(path: string): Subject | undefined {
  const short = `${path}/`.replace(/^packages\//, '').replace('/src/', '/');
  const matchLength = ({ sources }: Subject): number =>
    Math.max(...sources.map((prefix) => (short.startsWith(prefix) ? prefix.length : 0)));
  return SUBJECTS.filter((each) => matchLength(each) > 0).sort((a, b) => matchLength(b) - matchLength(a))[0];
}
