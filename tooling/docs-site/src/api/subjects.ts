/** Decides which entry points the API reference covers, and on which page a declaration appears. */
import { posix } from 'node:path';
import type { Package } from '@smalti/repo-checks';

export const API_FOLDER = 'docs/api';
export const API_INDEX = `${API_FOLDER}/README.md`;

/**
 * Entry points without entries: internals, commands, `smalti/types`, and the parts from which `smalti` is assembled. Their types still get entries when
 * a public signature uses them.
 */
const UNLISTED =
  /\/(internal|offline)$|^smalti\/types$|^create-|^@smalti\/(cli|collections|keyspace|node|server|wire)(\/|$)/;

/** These exports of unlisted entry points do get entries, because the documentation tells programs to use them. */
export const SELECTED_EXPORTS: Readonly<Record<string, readonly string[]>> = {
  '@smalti/cli': ['runCommand'],
  '@smalti/keyspace': ['KvMachine'],
  '@smalti/node': ['adaptMeter', 'adaptTracer', 'KvMachine', 'openMember'],
  '@smalti/server': ['adaptMeter', 'adaptTracer', 'KvMachine', 'openMember', 'openServers', 'protocols'],
  '@smalti/server/command': ['runCommand'],
};

/** Only these members of these classes get entries. The others serve the runtime and the protocol servers. */
export const SELECTED_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  KvMachine: ['constructor', 'apply', 'query', 'size', 'memory', 'time'],
  KvNode: ['machine', 'failed', 'removed', 'close', 'leave'],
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

/** Returns the source file of each public entry point by its import specifier, with those of `smalti` first. */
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
  return new Map(all.sort(([a], [b]) => Number(a.startsWith('@')) - Number(b.startsWith('@'))));
}

export interface Subject {
  readonly file: string;
  readonly title: string;
  /** Prefixes of source paths, without `packages/` and `src/`. The longest matching prefix of all subjects wins. */
  readonly sources: readonly string[];
}

const subject = (name: string, title: string, ...sources: string[]): Subject => ({
  file: `${name}.md`,
  title,
  sources,
});

export const SUBJECTS: readonly Subject[] = [
  subject(
    'smalti',
    'Opening a member',
    'smalti/',
    'node/',
    'server/',
    'cli/',
    'collections/facade/',
    'keyspace/machine/machine',
  ),
  subject('collections', 'Collections and transactions', 'collections/', 'keyspace/'),
  subject(
    'coordination',
    'Locks, elections, topics and rate limiters',
    'collections/locks/',
    'collections/topics/',
    'collections/rate-limits/',
  ),
  subject('jobs', 'Jobs, batches and schedules', 'collections/jobs/', 'keyspace/types/jobs/'),
  subject('client', 'Clients', 'client/'),
  subject('adapters', 'Adapters', 'adapters/'),
  subject('testing', 'Test clusters', 'smalti/testing/'),
  subject('services', 'Services and defined machines', 'machine/', 'smalti/service-', 'smalti/machine-'),
  subject('group', 'Nodes and groups', 'raft/'),
  subject('status', 'Status and events', 'raft/api/status', 'raft/api/events', 'raft/api/sync'),
  subject('machines', 'Hand-written state machines', 'core/contracts/machine/'),
  subject(
    'state-sync',
    'Sync strategies',
    'core/contracts/sync/',
    'auto-sync/',
    'log-replay/',
    'snapshot-sync/',
  ),
  subject('sync-kit', 'Building blocks for sync strategies', 'sync-kit/'),
  subject(
    'storage',
    'Log stores and checkpoint stores',
    'core/contracts/storage/',
    'core/building-blocks/storage/',
    'core/building-blocks/steps/',
    'storage-',
  ),
  subject(
    'checkpoints',
    'Checkpoint trees and client sessions',
    'core/building-blocks/checkpoint/',
    'core/building-blocks/client-session/',
  ),
  subject('archives', 'Archives and backups', 'core/contracts/archive/', 'backup/', 'storage-s3/'),
  subject(
    'transports',
    'Transports',
    'core/contracts/transport/',
    'core/building-blocks/transport/',
    'transport-',
  ),
  subject('platform', 'Clocks, disks and other ports', 'core/ports/', 'platform-node/'),
  subject('core', 'Errors, codecs, identifiers and other contracts', 'core/', 'wire/'),
  subject('compliance', 'Compliance suites', 'compliance/'),
  subject('simulator', 'Simulator', 'simulator/'),
];

/** Returns the subject of a source file or package folder, given its path from the repository root. */
export function findSubject(path: string): Subject | undefined {
  const short = `${path}/`.replace(/^packages\//, '').replace('/src/', '/');
  const matchLength = ({ sources }: Subject): number =>
    Math.max(...sources.map((prefix) => (short.startsWith(prefix) ? prefix.length : 0)));
  return SUBJECTS.filter((each) => matchLength(each) > 0).sort((a, b) => matchLength(b) - matchLength(a))[0];
}
