import { SCRIPT_LIMITS } from '@smalti/keyspace/internal';
import type { LaneTraffic } from '@smalti/raft/internal';
import { KEYSPACE_SIGNATURE } from '../machine/node-machine.ts';
import { MAX_QUEUES_SCANNED } from '../machine/queue-scan.ts';
import { CALL_ERROR_CODES } from '../service/call-error-codes.ts';
import type { ServerCounts } from '../service/node-service.ts';
import { eventLoopDelaySeconds } from './event-loop-delay.ts';
import type { HistogramMetric, Metric, NumberMetric, Reading, Unit } from './metric.ts';
import type { Sample } from './recorder.ts';
import { ofIndexes, ofService } from './service-samples.ts';
import type { Sources } from './sources.ts';
import {
  MAX_LABELLED_QUEUES,
  MAX_LOCKS_SCANNED,
  OTHER_QUEUES_LABEL,
  perQueue,
  scanWorkOnce,
} from './work-samples.ts';

/**
 * Bucket bounds for network and disk latency, in seconds: from the fsync of a fast disk up to the deadline of
 * a call.
 */
const LATENCY_BUCKETS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const FSYNC_BUCKETS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5,
];
const CHECKPOINT_BUCKETS = [0.1, 0.5, 1, 5, 10, 30, 60, 120, 300, 600, 1_200, 3_600];

type Labels = Readonly<Record<string, string>>;
type Status = NonNullable<Sources['status']>;

const numberMetric =
  (kind: NumberMetric['kind'], isOfGroup: boolean) =>
  (
    name: string,
    unit: Unit,
    help: string,
    read: (from: Sources) => Reading,
    labels: Labels = {},
  ): NumberMetric => ({ kind, name: `smalti.${name}`, unit, help, labels, isOfGroup, read });

const gauge = numberMetric('gauge', false);
const counter = numberMetric('counter', false);
const gaugeOfGroup = numberMetric('gauge', true);
const counterOfGroup = numberMetric('counter', true);

/** Declares a gauge that is read from the group's status. It has no value while there is no group. */
function statusGauge(
  name: string,
  unit: Unit,
  help: string,
  read: (status: Status) => Reading,
  labels?: Labels,
): NumberMetric {
  return gaugeOfGroup(name, unit, help, ({ status }) => (status === null ? null : read(status)), labels);
}

const bucketsByName = new Map<string, readonly number[]>();
/** The bucket bounds of each histogram, by the name that the node's components report it under. */
export const histogramBounds: ReadonlyMap<string, readonly number[]> = bucketsByName;

/**
 * Declares a histogram of the durations that the node's components report to their meter under the name
 * `recordedAs`.
 */
function histogram(
  name: string,
  help: string,
  recordedAs: string,
  bounds: readonly number[],
): HistogramMetric {
  bucketsByName.set(recordedAs, bounds);
  const read: HistogramMetric['read'] = (from) => from.told.distribution(recordedAs);
  return { kind: 'histogram', name: `smalti.${name}`, unit: 's', help, bounds, isOfGroup: false, read };
}

/**
 * The causes of each node's stalls so far. They stay at 0, because an OpenTelemetry exporter may repeat the
 * last value of a missing sample.
 */
const stallCauses = new WeakMap<Sources['service'], Set<string>>();

function stallSamples({ service, status }: Sources): Reading {
  if (status === null) return null;
  const current = status.stall?.waitsFor;
  const causes = stallCauses.get(service) ?? new Set(['']);
  stallCauses.set(service, causes.add(current ?? ''));
  return [...causes].map((cause) => ({ value: oneIf(cause === current), labels: { waits_for: cause } }));
}

const MEMBER_LABEL = { member: 'the id of the member' };
const PROTOCOL_LABEL = { protocol: '`redis` or `http`' };
const HANDLER_LABEL = { name: 'the name under which the service declares the handler, or `(other)`' };
const INDEX_LABELS = {
  map: 'the name of the map, or `(other)`',
  index: "the declared name of the index, or `(other)` for all that this node's code does not declare",
};
const QUEUE_LABEL = { queue: 'the name of the queue' };
const QUEUE_OR_OTHER_LABEL = {
  queue: `the name of the queue, or \`${OTHER_QUEUES_LABEL}\` for all queues beyond the first ${MAX_LABELLED_QUEUES} together`,
};

/** Declares a counter with a sample for each other member and each lane. A removed member has none. */
function trafficCounter(name: string, unit: Unit, help: string, field: keyof LaneTraffic): NumberMetric {
  const read = ({ service, status }: Sources): Reading => {
    const traffic = service.group?.traffic;
    if (status === null || !traffic) return null;
    return (['control', 'bulk'] as const).flatMap((lane) =>
      perPeer(status, ({ id }) => traffic.read(id, lane)[field]).map(({ value, labels }) => ({
        value,
        labels: { ...labels, lane },
      })),
    );
  };
  return counterOfGroup(name, unit, help, read, {
    ...MEMBER_LABEL,
    lane: '`control` for consensus, or `bulk` for state sync and published messages',
  });
}

/** The only metric that needs an answer from the peers. */
export const workersMetric: NumberMetric = gauge(
  'queue.workers',
  '{worker}',
  'The running `work()` calls of the queue in the whole cluster. While a member does not report its workers, the value is a lower bound, and a value of 0 is omitted.',
  (from) => perQueue(from, ({ name }) => scanWorkOnce(from)?.workers?.counts.get(name) ?? null, add),
  QUEUE_OR_OTHER_LABEL,
);

/** The metrics of a node, grouped by topic. */
export const METRICS: Readonly<Record<string, readonly Metric[]>> = {
  'Node and group': [
    gaugeOfGroup(
      'node.info',
      '',
      'Always 1. The labels identify the node.',
      ({ service, status }) => [
        { value: 1, labels: { version: service.node.version, cluster: status?.cluster ?? '' } },
      ],
      {
        version: 'the version of Smalti',
        cluster: 'the cluster id; empty until the node belongs to a cluster',
      },
    ),
    gaugeOfGroup(
      'node.online',
      '',
      '1 while the node is the leader or follows one, and has applied the entries that were committed when it began to lead or follow.',
      ({ service }) => oneIf(service.online),
    ),
    gaugeOfGroup(
      'node.stalled',
      '',
      '1 while the node has entries to store or to apply, and finishes none.',
      stallSamples,
      { waits_for: 'what the node waits for; one sample has the empty value, and is always 0' },
    ),
    statusGauge(
      'node.leading',
      '',
      '1 while the node is the leader. A healthy cluster has exactly one leader.',
      ({ role }) => oneIf(role === 'leader'),
    ),
    gaugeOfGroup(
      'node.trouble',
      '',
      '1 while the node is degraded; /status gives the reason.',
      ({ service, status }) =>
        status === null
          ? null
          : oneIf(status.trouble !== null || isMemoryFull(service) || service.archive?.status.error != null),
    ),
    statusGauge(
      'term',
      '',
      'The current Raft term, which increases with each election.',
      (status) => status.term,
    ),
    counterOfGroup('elections', '{election}', 'Elections in which this node was a candidate.', (from) =>
      from.told.total('elections'),
    ),
    counterOfGroup('leader.changes', '{change}', 'Leader changes seen by this node.', (from) =>
      from.told.total('leader.changes'),
    ),
    statusGauge(
      'members',
      '{member}',
      'Members of the group.',
      ({ members }) =>
        ['voter', 'learner', 'outgoing'].map((role) => ({
          value: members.filter((member) => member.role === role).length,
          labels: { role },
        })),
      { role: '`voter`, `learner`, or `outgoing` for voters that a membership change is replacing' },
    ),
    statusGauge(
      'member.reachable',
      '',
      '1 if this node is connected to the member.',
      (status) => perPeer(status, ({ bonded }) => oneIf(bonded)),
      MEMBER_LABEL,
    ),
    statusGauge(
      'member.lag',
      '{entry}',
      'Entries not yet known to be durable on the member. Only the leader reports it.',
      (status) => perPeer(status, ({ lag }) => lag),
      MEMBER_LABEL,
    ),
    statusGauge(
      'member.silence',
      's',
      'Time since the last message from the member. The leader reports it for every other member. A follower reports it only for the leader.',
      (status) => perPeer(status, ({ heardMs }) => toSeconds(heardMs)),
      MEMBER_LABEL,
    ),
    trafficCounter(
      'member.messages.sent',
      '{message}',
      'Messages that the transport has accepted for the member. Handshakes, keepalives and coalesced heartbeats of the transport are not counted.',
      'sentMessages',
    ),
    trafficCounter(
      'member.messages.received',
      '{message}',
      'Messages received from the member.',
      'receivedMessages',
    ),
    trafficCounter(
      'member.sent',
      'By',
      "Bytes of the messages sent to the member, after compression, and without the transport's framing.",
      'sentBytes',
    ),
    trafficCounter(
      'member.received',
      'By',
      'Bytes of the messages received from the member.',
      'receivedBytes',
    ),
    statusGauge(
      'clock.ahead',
      's',
      "This node's clock minus the group's calendar time; negative if the clock is behind.",
      ({ clock }) => toSeconds(clock.aheadMs),
    ),
  ],
  Log: [
    statusGauge('log.end', '', 'The index of the last entry in the log.', ({ log }) => log.last),
    statusGauge(
      'log.committed',
      '',
      'The commit index known to this node.',
      ({ committed }) => committed.index,
    ),
    statusGauge(
      'log.applied',
      '',
      'The index of the last entry applied on this node.',
      ({ applied }) => applied.index,
    ),
    statusGauge('log.size', 'By', 'The size of the log on disk.', ({ log }) => log.bytes),
    statusGauge('state.age', 's', "An upper bound on the staleness of this node's state.", ({ ageMs }) =>
      toSeconds(ageMs),
    ),
    histogram(
      'disk.sync.duration',
      'Time to write and fsync one batch of log entries.',
      'wal.sync_ms',
      FSYNC_BUCKETS,
    ),
    counter('disk.written', 'By', 'Bytes written to the log.', (from) => from.told.total('wal.bytes')),
    gauge('disk.used', 'By', 'The size of the data directory.', ({ service }) => service.disk?.used ?? null),
    gauge(
      'disk.free',
      'By',
      'Free space on the file system of the data directory.',
      ({ service }) => service.disk?.free ?? null,
    ),
    gauge(
      'disk.capacity',
      'By',
      'The size of the file system of the data directory.',
      ({ service }) => service.disk?.total ?? null,
    ),
    counter(
      'disk.refusals',
      '{write}',
      'Log writes that failed because the disk was full. They are retried.',
      (from) => from.told.total('wal.refused_full'),
    ),
  ],
  'Commands and reads': [
    counter(
      'commands',
      '{command}',
      'Finished commands that were sent through this node. A batch of Redis commands may count as one.',
      (from) =>
        countsBy(from, 'group.commands', 'outcome', [
          'applied',
          'rejected',
          'not-applied',
          'unknown',
          'failed',
        ]),
      {
        outcome:
          '`applied`; `rejected` by the state machine; `not-applied`, so safe to retry; `unknown`: may have been applied; `failed` in another way',
      },
    ),
    histogram(
      'command.duration',
      'Latency of commands sent through this node, from the call until they were applied here.',
      'group.command_ms',
      LATENCY_BUCKETS,
    ),
    counter(
      'reads',
      '{read}',
      'Finished linearizable reads on this node.',
      ({ told: recorder }) => {
        const answered =
          recorder.samples('group.reads').find(({ labels }) => labels?.outcome === 'answered')?.value ?? 0;
        return [
          { value: answered, labels: { outcome: 'answered' } },
          { value: recorder.total('group.reads') - answered, labels: { outcome: 'failed' } },
        ];
      },
      { outcome: '`answered` or `failed`' },
    ),
    histogram(
      'read.duration',
      'Latency of linearizable reads on this node.',
      'group.read_ms',
      LATENCY_BUCKETS,
    ),
    counter(
      'errors',
      '{error}',
      'Commands and reads that failed, or that the node refused.',
      (from) => countsBy(from, 'group.errors', 'code', CALL_ERROR_CODES),
      { code: 'the error code, such as `OVERLOADED`' },
    ),
    counter(
      'scripts.slow',
      '{script}',
      'Lua scripts, and transactions with scripts, that this node ran in time slices as leader. All writes wait for such a script.',
      ({ told: recorder }) => recorder.total('scripts.slow'),
    ),
    counter(
      'scripts.stopped',
      '{script}',
      'Lua scripts that this node stopped as leader, because they exceeded a limit. The node logs their hashes.',
      (from) => countsBy(from, 'scripts.stopped', 'limit', SCRIPT_LIMITS),
      { limit: '`time`, `work`, `size` or `memory`' },
    ),
    statusGauge(
      'pending.commands',
      '{command}',
      'Commands in flight on this node.',
      ({ pending }) => pending.commands,
    ),
    statusGauge(
      'pending.size',
      'By',
      'The size of the commands in flight, which `smalti_pending_limit_bytes` limits.',
      ({ pending }) => pending.commandBytes,
    ),
    gauge(
      'pending.limit',
      'By',
      'The limit on the size of commands in flight. Beyond it, commands fail with `OVERLOADED`.',
      (from) => from.told.level('group.max_pending_bytes'),
    ),
    statusGauge(
      'pending.reads',
      '{read}',
      'Linearizable reads in flight on this node.',
      ({ pending }) => pending.reads,
    ),
  ],
  'State and checkpoints': [
    gauge('keys', '{key}', 'Keys in the state of this node.', ({ service }) => keyCount(service.machine)),
    gauge(
      'memory.used',
      'By',
      "Memory use that counts against the node's limit.",
      ({ service }) => service.memory?.use.used ?? null,
    ),
    gauge(
      'memory.limit',
      'By',
      'The memory limit of this node. When a voter reaches its limit, the group refuses writes that grow the state.',
      ({ service }) => service.memory?.use.limit ?? null,
    ),
    counterOfGroup(
      'checkpoints',
      '{checkpoint}',
      'Checkpoints, by outcome.',
      (from) =>
        countsBy(from, 'checkpoints', 'outcome', ['agreed', 'disputed', 'abandoned', 'diverged', 'repaired']),
      {
        outcome:
          "`agreed`; `disputed` or `abandoned`: no agreement; `diverged`: this node's state differs from the majority's; `repaired`: a diverged state was replaced with the majority's",
      },
    ),
    gaugeOfGroup(
      'checkpoint.age',
      's',
      "The age of the newest checkpoint, or the node's uptime if that is shorter.",
      ({ status, told: recorder, now }) => {
        const at = recorder.level('checkpoint.agreed_at');
        return newestCheckpoint(status) === undefined || at === null ? null : (now - at) / 1_000;
      },
    ),
    statusGauge(
      'checkpoint.divergence.alarm',
      '',
      "1 after the node's state has diverged from the majority's, until an operator removes the copy that the node saved of its diverged state. Also 1 after a disputed checkpoint, until a later checkpoint is agreed.",
      ({ checkpoints }) => oneIf(checkpoints?.divergenceAlarm !== undefined),
    ),
    statusGauge(
      'checkpoint.distance',
      '{entry}',
      'Entries committed since the newest checkpoint.',
      (status) => {
        const newest = newestCheckpoint(status);
        return newest === undefined ? null : Math.max(0, status.committed.index - newest.anchor.index);
      },
    ),
    statusGauge(
      'checkpoint.size',
      'By',
      'The size of the newest checkpoint.',
      (status) => newestCheckpoint(status)?.bytes ?? null,
    ),
    statusGauge(
      'paging.cache',
      'By',
      'The memory of cached checkpoint chunks, on a node with paging.',
      ({ checkpoints }) => checkpoints?.paging?.cacheBytes ?? null,
    ),
    statusGauge(
      'paging.overlay',
      'By',
      'The memory of the changes that no checkpoint has yet, on a node with paging.',
      ({ checkpoints }) => checkpoints?.paging?.overlayBytes ?? null,
    ),
    counter(
      'paging.cold.reads',
      '{part}',
      'Chunks that a node with paging read from disk, because they were not cached.',
      ({ status }) => status?.checkpoints?.paging?.coldReads ?? null,
    ),
    histogram(
      'checkpoint.duration',
      'Time from capturing the state until its checkpoint was durable on this node.',
      'checkpoint.cut_ms',
      CHECKPOINT_BUCKETS,
    ),
    counter(
      'checkpoint.written',
      'By',
      'Bytes of checkpoint chunks written to disk. Unchanged chunks are not written again.',
      (from) => from.told.total('chunks.written_bytes'),
    ),
    counter(
      'checkpoint.damaged.parts',
      '{part}',
      'Corrupt checkpoint chunks found on disk. They are fetched again.',
      (from) => from.told.total('chunks.damaged_parts'),
    ),
  ],
  Archive: [
    gaugeOfGroup('archive.configured', '', '1 if the node has an archive.', ({ service }) =>
      oneIf(service.archive != null),
    ),
    gaugeOfGroup(
      'archive.failing',
      '',
      '1 on the leader while its backups fail or hang; `smalti status` gives the reason. 0 on other nodes that have an archive.',
      ({ service }) => (service.archive == null ? null : oneIf(service.archive.status.error !== null)),
    ),
    gaugeOfGroup(
      'archive.warnings',
      '{warning}',
      'Problems of the archive that need an operator, such as a second writer; `smalti status` lists them. 0 on a follower.',
      ({ service }) => (service.archive == null ? null : (service.archive.status.warnings?.length ?? 0)),
    ),
    gaugeOfGroup(
      'archive.age',
      's',
      'The age of the last good backup: the archive has every write that is older than this age. Only the leader reports it.',
      ({ service }) => {
        const ageMs = service.archive?.status.ageMs ?? null;
        return ageMs === null ? null : ageMs / 1_000;
      },
    ),
    gaugeOfGroup(
      'archive.size',
      'By',
      "The size of this cluster's objects in the archive. Only the leader reports it.",
      ({ service }) => service.archive?.status.bytes ?? null,
    ),
    counterOfGroup(
      'archive.uploads',
      '{upload}',
      'Finished uploads of a checkpoint, and failed uploads of the log.',
      ({ service }) =>
        Object.entries(service.archive?.status.uploads ?? {}).map(([outcome, value]) => ({
          value,
          labels: { outcome },
        })),
      { outcome: '`done` or `failed`; a failed upload is retried' },
    ),
    counterOfGroup(
      'archive.sent',
      'By',
      'Bytes of checkpoint chunks sent to the archive.',
      ({ service }) => service.archive?.status.sentBytes ?? null,
    ),
    counterOfGroup(
      'archive.received',
      'By',
      'Bytes of checkpoint chunks that catch-up sessions fetched from the archive instead of from peers.',
      ({ service }) => service.archive?.status.receivedBytes ?? null,
    ),
  ],
  'Queues, schedules and locks': [
    gauge(
      'queues',
      '{queue}',
      `Job queues, counted up to ${MAX_QUEUES_SCANNED}. The first ${MAX_LABELLED_QUEUES} by name have their own series.`,
      (from) => scanWorkOnce(from)?.queues.length ?? null,
    ),
    gauge(
      'queue.jobs',
      '{job}',
      'Jobs in the queue.',
      (from) =>
        (['waiting', 'delayed', 'running', 'dead'] as const).flatMap((state) =>
          perQueue(from, (queue) => queue[state], add, { state }),
        ),
      { ...QUEUE_OR_OTHER_LABEL, state: '`waiting`, `delayed`, `running` or `dead`' },
    ),
    gauge(
      'queue.wait',
      's',
      'How long the oldest waiting job has waited; 0 if none waits.',
      (from) => perQueue(from, ({ oldestWaitingAt }, time) => secondsSince(oldestWaitingAt, time), Math.max),
      QUEUE_OR_OTHER_LABEL,
    ),
    counter(
      'queue.outcomes',
      '{job}',
      'Outcomes of jobs in the whole cluster. The counts restart when no job has ended for one to two days. Only online nodes report them.',
      // A node that replays its log passes through old counts, which would look like a reset and an increase.
      (from) =>
        from.service.online
          ? (['completed', 'failed', 'dead'] as const).flatMap((outcome) =>
              perQueue(from, ({ counters }) => counters[outcome], undefined, { outcome }),
            )
          : null,
      {
        ...QUEUE_LABEL,
        outcome:
          '`completed`; `failed`, for each failed attempt; `dead`, when a job moves to the dead-letter queue',
      },
    ),
    gauge(
      'queue.memory',
      'By',
      'The estimated memory of the queue.',
      (from) => perQueue(from, ({ bytes }) => bytes, add),
      QUEUE_OR_OTHER_LABEL,
    ),
    gauge(
      'queue.paused',
      '',
      '1 while the queue is paused.',
      (from) => perQueue(from, ({ settings }) => oneIf(settings.isPaused), Math.max),
      QUEUE_OR_OTHER_LABEL,
    ),
    workersMetric,
    gauge(
      'schedule.delay',
      's',
      'How late the next occurrence of a schedule is. It grows while no process runs the schedule.',
      (from) =>
        perQueue(
          from,
          ({ schedule }, time) =>
            schedule && secondsSince(schedule.next?.[0] ?? null, time - (scanWorkOnce(from)?.leadMs ?? 0)),
          Math.max,
        ),
      {
        queue: `\`schedule:NAME\` for the schedule NAME, or \`${OTHER_QUEUES_LABEL}\` for the schedules beyond the first ${MAX_LABELLED_QUEUES} queues`,
      },
    ),
    gauge(
      'lock.holders',
      '{holder}',
      `Holders of the first ${MAX_LOCKS_SCANNED} locks by name.`,
      (from) => scanWorkOnce(from)?.locks.reduce((sum, lock) => sum + lock.holderCount, 0) ?? null,
    ),
    gauge(
      'lock.waiters',
      '{process}',
      `Processes that wait for the first ${MAX_LOCKS_SCANNED} locks by name.`,
      (from) => scanWorkOnce(from)?.locks.reduce((sum, lock) => sum + lock.waiterCount, 0) ?? null,
    ),
    gauge(
      'lock.wait',
      's',
      'The longest current wait for one of the locks that `smalti_lock_waiters` covers; 0 if no process waits.',
      (from) => {
        const work = scanWorkOnce(from);
        return work && Math.max(0, ...work.locks.map((lock) => secondsSince(lock.waitingSince, work.time)));
      },
    ),
  ],
  Services: [
    gauge(
      'service.map.keys',
      '{key}',
      'Keys in a map of the service.',
      ofService(({ maps }) => maps.map(({ name, keys }) => ({ value: keys, labels: { map: name } }))),
      { map: 'the name of the map' },
    ),
    gauge(
      'service.indexes',
      '{index}',
      'Indexes of the service in each state. Only those that are checking or ready are usable.',
      ofIndexes(
        (index, { state }) => oneIf(index.state === state),
        ['pending', 'stale', 'building', 'checking', 'ready'].map((state) => ({ state })),
      ),
      { ...INDEX_LABELS, state: '`pending`, `stale`, `building`, `checking` or `ready`' },
    ),
    gauge(
      'service.index.remaining.rows',
      '{row}',
      'Rows that the build of an index, or its check for duplicates, has not reached yet.',
      ofIndexes(({ rows, rowsDone }) => rows - rowsDone),
      INDEX_LABELS,
    ),
    gauge(
      'service.index.blocked',
      '',
      "1 while the build of an index waits, because a row's entry does not fit in the memory or in a command.",
      ofIndexes(({ obstacle }) => oneIf(obstacle !== null)),
      INDEX_LABELS,
    ),
    gauge(
      'service.index.duplicates',
      '{row}',
      'Rows that had the values of another row before their index became unique, and still had them at the last check.',
      ofIndexes(({ duplicates }) => duplicates),
      INDEX_LABELS,
    ),
    counter(
      'service.calls',
      '{call}',
      'Calls of the service. Each node counts the commands and action attempts of the whole cluster, but only the queries that ran on that node.',
      ofService(({ calls }) =>
        calls.flatMap(({ kind, name, outcomes }) =>
          Object.entries(outcomes).map(([outcome, value]) => ({ value, labels: { kind, name, outcome } })),
        ),
      ),
      {
        kind: '`command`, `query` or `action`',
        ...HANDLER_LABEL,
        outcome:
          '`ok`; `rejected`, whatever reason the handler gave; or a reason for which Smalti failed the call, such as `exception`',
      },
    ),
    gauge(
      'service.scheduled.tasks',
      '{task}',
      'Scheduled commands and actions that have not succeeded yet.',
      ofService(({ scheduled }) =>
        scheduled.flatMap((tasks) =>
          (['pending', 'failed'] as const).map((state) => ({
            value: tasks[state],
            labels: { name: tasks.name, state },
          })),
        ),
      ),
      { ...HANDLER_LABEL, state: '`pending` or `failed`' },
    ),
    gauge(
      'service.scheduled.overdue',
      's',
      'How long the next attempt of a task has been due; 0 if none is due.',
      ofService(({ scheduled }, time) =>
        scheduled.map(({ name, nextAt }) => ({ value: secondsSince(nextAt, time), labels: { name } })),
      ),
      HANDLER_LABEL,
    ),
    gauge(
      'service.live.queries',
      '{query}',
      'Live queries of this node and of its clients.',
      ofService(({ liveQueries }) => liveQueries),
    ),
    counter(
      'service.store.timeouts',
      '{reply}',
      "Replies to commands that were sent before the client's stores showed the command, because the stores took more than one second.",
      (from) => ofService(() => from.told.total('service.store.timeouts'))(from),
    ),
  ],
  'Catch-up': [
    statusGauge('catchup.active', '', '1 while the node is catching up from its peers.', ({ sync }) =>
      sync === null ? null : oneIf(sync.session !== null),
    ),
    counterOfGroup(
      'catchup.sessions',
      '{session}',
      'Finished catch-up sessions.',
      ({ status }) => {
        const totals = status?.sync?.totals;
        if (totals === undefined) return null;
        return [
          { value: totals.done, labels: { outcome: 'done' } },
          { value: totals.failed, labels: { outcome: 'failed' } },
        ];
      },
      { outcome: '`done` or `failed`; a failed session is retried' },
    ),
    counterOfGroup(
      'catchup.received',
      'By',
      'Bytes fetched by catch-up sessions.',
      ({ status }) => status?.sync?.totals.bytes ?? null,
    ),
  ],
  Clients: [
    gauge(
      'server.connections',
      '{connection}',
      'Open client connections.',
      (from) => perProtocol(from, ({ connections }) => connections),
      PROTOCOL_LABEL,
    ),
    counter(
      'server.accepted',
      '{connection}',
      'Accepted client connections.',
      (from) => perProtocol(from, ({ accepted }) => accepted),
      PROTOCOL_LABEL,
    ),
    counter(
      'server.refused',
      '{connection}',
      'Connections refused because of the connection limit or protected mode.',
      (from) => perProtocol(from, ({ refused }) => refused),
      PROTOCOL_LABEL,
    ),
    counter(
      'server.requests',
      '{request}',
      'Redis commands and HTTP requests of any kind.',
      (from) => perProtocol(from, ({ requests }) => requests),
      PROTOCOL_LABEL,
    ),
    counter(
      'http.errors',
      '{error}',
      'HTTP requests that returned an error.',
      (from) => from.told.samples('http.errors'),
      { code: 'the error code, such as `UNAUTHORIZED`' },
    ),
    gauge(
      'tls.certificate.expiry.timestamp',
      's',
      "The expiry time of the node's certificate, as a Unix timestamp.",
      ({ service }) => toSeconds(service.tls?.until.getTime()),
    ),
  ],
  Process: [
    counter('process.cpu', 's', 'CPU time that the process has used.', () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    }),
    gauge(
      'process.eventloop.delay',
      's',
      'The 99th percentile of event loop delay since metrics were last collected.',
      eventLoopDelaySeconds,
    ),
  ],
};

export const allMetrics: readonly Metric[] = Object.values(METRICS).flat();

function oneIf(is: boolean): number {
  return is ? 1 : 0;
}

/**
 * Returns the counts under a name, with 0 for each of the label's `values` that has none: `increase()` needs
 * a sample before the first count.
 */
function countsBy(
  { told: recorder }: Sources,
  name: string,
  label: string,
  values: readonly string[],
): Sample[] {
  const counted = recorder.samples(name);
  const absent = values.filter((value) => !counted.some(({ labels }) => labels?.[label] === value));
  return [...counted, ...absent.map((value) => ({ value: 0, labels: { [label]: value } }))];
}

function add(a: number, b: number): number {
  return a + b;
}

/** Returns 0 if `since` is null or in the future. */
function secondsSince(since: number | null, time: number): number {
  return Math.max(0, time - (since ?? time)) / 1_000;
}

function isMemoryFull({ memory }: Sources['service']): boolean {
  return (memory?.full ?? []).length > 0;
}

function toSeconds(ms: number | null | undefined): number | null {
  return ms == null ? null : ms / 1_000;
}

/**
 * Returns a sample for each member, other than this node, that has a value. Two incarnations of one id share
 * a label, and the later one wins.
 */
function perPeer(
  { id, members }: Status,
  of: (member: Status['members'][number]) => number | null,
): Sample[] {
  const found = new Map<string, number>();
  for (const member of members) {
    const value = member.id === id ? null : of(member);
    if (value !== null) found.set(member.id, value);
  }
  return [...found].map(([member, value]) => ({ value, labels: { member } }));
}

function newestCheckpoint(status: Status | null) {
  return status?.checkpoints?.kept.findLast(({ agreed }) => agreed);
}

function perProtocol({ service }: Sources, of: (counts: ServerCounts) => number): Sample[] {
  return (['redis', 'http'] as const).flatMap((protocol) => {
    const counts = service.traffic?.[protocol] ?? null;
    return counts === null ? [] : [{ value: of(counts), labels: { protocol } }];
  });
}

/** A custom machine has no keys, even if it has a property `size`. */
function keyCount(machine: { readonly size: number } | undefined): number | null {
  if (machine === undefined) return null;
  return 'signature' in machine && machine.signature !== KEYSPACE_SIGNATURE ? null : machine.size;
}
