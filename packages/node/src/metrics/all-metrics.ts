import { isKeyspace } from '../service/index.ts';
import type { ServerCounts } from '../service/kv-traffic.ts';
import { eventLoopDelaySeconds } from './event-loop-delay.ts';
import type { HistogramMetric, Metric, NumberMetric, Reading, Unit } from './metric.ts';
import type { Sample } from './recorder.ts';
import type { Sources } from './sources.ts';

/** Bucket bounds for network and disk latency, in seconds: from the fsync of a fast disk up to the deadline of a call. */
const CALL_BOUNDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const SYNC_BOUNDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5,
];
const CUT_BOUNDS = [0.1, 0.5, 1, 5, 10, 30, 60, 120, 300, 600, 1_200, 3_600];

type Labels = Readonly<Record<string, string>>;
type Status = NonNullable<Sources['status']>;

const number =
  (kind: NumberMetric['kind'], isOfGroup: boolean) =>
  (
    name: string,
    unit: Unit,
    help: string,
    read: (from: Sources) => Reading,
    labels: Labels = {},
  ): NumberMetric => ({ kind, name: `smalti.${name}`, unit, help, labels, isOfGroup, read });

const gauge = number('gauge', false);
const counter = number('counter', false);
const gaugeOfGroup = number('gauge', true);
const counterOfGroup = number('counter', true);

/** Declares a gauge that is read from the group's status. It has no value while there is no group. */
function ofStatus(
  name: string,
  unit: Unit,
  help: string,
  read: (status: Status) => Reading,
  labels?: Labels,
): NumberMetric {
  return gaugeOfGroup(name, unit, help, ({ status }) => (status === null ? null : read(status)), labels);
}

/** Declares a histogram of the durations that the node's components report to their meter under the name `told`. */
function histogram(
  name: string,
  help: string,
  told: string,
  bounds: readonly number[],
): HistogramMetric & { readonly told: string } {
  const read: HistogramMetric['read'] = (from) => from.told.distribution(told);
  return { kind: 'histogram', name: `smalti.${name}`, unit: 's', help, bounds, isOfGroup: false, read, told };
}

const MEMBER = { member: 'the id of the member' };
const PROTOCOL = { protocol: '`redis` or `http`' };

const HISTOGRAMS = [
  histogram(
    'command.duration',
    'How long commands took that clients and programs of this node have sent, from the call until they were applied here.',
    'group.command_ms',
    CALL_BOUNDS,
  ),
  histogram(
    'read.duration',
    'How long strong reads took that were asked on this node.',
    'group.read_ms',
    CALL_BOUNDS,
  ),
  histogram(
    'disk.sync.duration',
    'How long the disk took to write a batch of the log and to sync it.',
    'wal.sync_ms',
    SYNC_BOUNDS,
  ),
  histogram(
    'checkpoint.duration',
    'How long it took from the capture of a state until its checkpoint was whole on the disk of this node.',
    'checkpoint.cut_ms',
    CUT_BOUNDS,
  ),
] as const;

/** The bucket bounds of each recorded distribution, by the name that the node's components report it under. */
export const keptDistributions: ReadonlyMap<string, readonly number[]> = new Map(
  HISTOGRAMS.map(({ told, bounds }) => [told, bounds]),
);

const [commandDuration, readDuration, syncDuration, checkpointDuration] = HISTOGRAMS;

/** The metrics of a node, grouped by topic. */
export const METRICS: Readonly<Record<string, readonly Metric[]>> = {
  'The node and its group': [
    gaugeOfGroup(
      'node.info',
      '',
      'Always 1: what the node is, in the labels.',
      ({ service, status }) => [
        { value: 1, labels: { version: service.node.version, cluster: status?.cluster ?? '' } },
      ],
      { version: 'the version of its program', cluster: 'the id of its cluster; empty while it has none' },
    ),
    gaugeOfGroup(
      'node.online',
      '',
      '1 while the node leads or follows a leader, once it has applied what was committed before.',
      ({ service }) => flag(service.online),
    ),
    ofStatus('node.leading', '', '1 while the node leads. One node of a healthy cluster does.', ({ role }) =>
      flag(role === 'leader'),
    ),
    gaugeOfGroup(
      'node.trouble',
      '',
      '1 while the node does less than it should; /status says why.',
      ({ service, status }) => (status === null ? null : flag(status.trouble !== null || isFull(service))),
    ),
    ofStatus('term', '', 'The term, which rises with each election.', (status) => status.term),
    counterOfGroup('elections', '{election}', 'Elections in which this node has stood.', (from) =>
      from.told.total('elections'),
    ),
    counterOfGroup(
      'leader.changes',
      '{change}',
      'How often this node has come to know another leader.',
      (from) => from.told.total('leader.changes'),
    ),
    ofStatus(
      'members',
      '{member}',
      'Members of the group.',
      ({ members }) =>
        ['voter', 'learner', 'outgoing'].map((role) => ({
          value: members.filter((member) => member.role === role).length,
          labels: { role },
        })),
      { role: '`voter`, `learner`, or `outgoing` for voters that a change replaces' },
    ),
    ofStatus(
      'member.reachable',
      '',
      '1 if this node has a connection with that member.',
      (status) => others(status, ({ bonded }) => flag(bonded)),
      MEMBER,
    ),
    ofStatus(
      'member.lag',
      '{entry}',
      'Entries that are not known to be on the disk of that member. The leader alone tells it.',
      (status) => others(status, ({ lag }) => lag),
      MEMBER,
    ),
    ofStatus(
      'member.silence',
      's',
      'Since when that member was not heard: of all others on the leader, of the leader on the others.',
      (status) => others(status, ({ heardMs }) => seconds(heardMs)),
      MEMBER,
    ),
    ofStatus(
      'clock.ahead',
      's',
      'By how much the clock of this node is ahead of the time of the group; less than 0 if it is behind.',
      ({ clock }) => seconds(clock.aheadMs),
    ),
  ],
  'The log': [
    ofStatus('log.end', '', 'The index of the last entry in the log.', ({ log }) => log.last),
    ofStatus(
      'log.committed',
      '',
      'The index of the last entry that is known here to be committed.',
      ({ committed }) => committed.index,
    ),
    ofStatus(
      'log.applied',
      '',
      'The index of the last entry that is applied here.',
      ({ applied }) => applied.index,
    ),
    ofStatus('log.size', 'By', 'The size of the log on the disk.', ({ log }) => log.bytes),
    ofStatus('state.age', 's', 'How old what this node has applied may be.', ({ ageMs }) => seconds(ageMs)),
    syncDuration,
    counter('disk.written', 'By', 'What was written into the log.', (from) => from.told.total('wal.bytes')),
    counter(
      'disk.refusals',
      '{write}',
      'Writes into the log for which the disk had no room. They are tried again.',
      (from) => from.told.total('wal.refused_full'),
    ),
  ],
  'Commands and reads': [
    counter(
      'commands',
      '{command}',
      'Commands that clients and programs of this node have sent and that have ended. Commands that clients of the Redis protocol have sent together may count as one.',
      (from) => from.told.samples('group.commands'),
      {
        outcome:
          '`applied`; `rejected` by the rules of the state; `not-applied`, and can be sent again; `unknown`: may have been applied',
      },
    ),
    commandDuration,
    counter(
      'reads',
      '{read}',
      'Strong reads that were asked on this node and have ended.',
      (from) => from.told.samples('group.reads'),
      { outcome: '`answered` or `failed`' },
    ),
    readDuration,
    counter(
      'errors',
      '{error}',
      'Commands and reads that the group did not carry out, or the node refused.',
      (from) => from.told.samples('group.errors'),
      { code: 'the code of the error, such as `OVERLOADED`' },
    ),
    ofStatus(
      'pending.commands',
      '{command}',
      'Commands of this node that wait for their end.',
      ({ pending }) => pending.commands,
    ),
    ofStatus(
      'pending.size',
      'By',
      'What these take, of which `smalti_pending_limit_bytes` may be.',
      ({ pending }) => pending.commandBytes,
    ),
    gauge('pending.limit', 'By', 'More commands than these are refused with `OVERLOADED`.', (from) =>
      from.told.level('group.max_pending_bytes'),
    ),
    ofStatus(
      'pending.reads',
      '{read}',
      'Strong reads of this node that wait for their answer.',
      ({ pending }) => pending.reads,
    ),
  ],
  'The state and its checkpoints': [
    gauge('keys', '{key}', 'Keys in the state of this node.', ({ service }) =>
      service.machine !== undefined && isKeyspace(service.machine) ? service.machine.size : null,
    ),
    gauge(
      'memory.used',
      'By',
      'Memory that the node needs, as it counts against its limit.',
      ({ service }) => service.memory?.use.used ?? null,
    ),
    gauge(
      'memory.limit',
      'By',
      'With so much the group refuses writes that need more, if this node votes.',
      ({ service }) => service.memory?.use.limit ?? null,
    ),
    counterOfGroup(
      'checkpoints',
      '{checkpoint}',
      'Checkpoints, by what became of them.',
      (from) => from.told.samples('checkpoints'),
      {
        outcome:
          '`agreed`; `disputed` or `abandoned`: without agreement; `diverged`: the state of this node is not that of the majority; `repaired`',
      },
    ),
    gaugeOfGroup(
      'checkpoint.age',
      's',
      'Since when there is the newest checkpoint; counted from the start of the node if it is older than that.',
      ({ status, told, now }) => {
        const at = told.level('checkpoint.agreed_at');
        return newestOf(status) === undefined || at === null ? null : (now - at) / 1_000;
      },
    ),
    ofStatus(
      'checkpoint.distance',
      '{entry}',
      'Entries that were committed after the newest checkpoint.',
      (status) => {
        const newest = newestOf(status);
        return newest === undefined ? null : Math.max(0, status.committed.index - newest.anchor.index);
      },
    ),
    ofStatus(
      'checkpoint.size',
      'By',
      'The size of the newest checkpoint.',
      (status) => newestOf(status)?.bytes ?? null,
    ),
    checkpointDuration,
    counter(
      'checkpoint.written',
      'By',
      'Parts of checkpoints that were written to the disk: what has not changed is not written again.',
      (from) => from.told.total('chunks.written_bytes'),
    ),
    counter(
      'checkpoint.damaged.parts',
      '{part}',
      'Parts of checkpoints that were found damaged on the disk. They are fetched again.',
      (from) => from.told.total('chunks.damaged_parts'),
    ),
  ],
  'Catching up': [
    ofStatus('catchup.active', '', '1 while the node fetches what it lacks from the others.', ({ sync }) =>
      sync === null ? null : flag(sync.session !== null),
    ),
    counterOfGroup(
      'catchup.sessions',
      '{session}',
      'Sessions in which the node has fetched what it lacked.',
      ({ status }) => {
        const totals = status?.sync?.totals;
        if (totals === undefined) return null;
        return [
          { value: totals.done, labels: { outcome: 'done' } },
          { value: totals.failed, labels: { outcome: 'failed' } },
        ];
      },
      { outcome: '`done` or `failed`; what failed is tried again' },
    ),
    counterOfGroup(
      'catchup.received',
      'By',
      'What such sessions have fetched.',
      ({ status }) => status?.sync?.totals.bytes ?? null,
    ),
  ],
  Clients: [
    gauge(
      'server.connections',
      '{connection}',
      'Open connections of clients.',
      (from) => served(from, ({ connections }) => connections),
      PROTOCOL,
    ),
    counter(
      'server.accepted',
      '{connection}',
      'Connections that clients have made.',
      (from) => served(from, ({ accepted }) => accepted),
      PROTOCOL,
    ),
    counter(
      'server.refused',
      '{connection}',
      'Connections that were refused: there were too many, or the node runs in protected mode.',
      (from) => served(from, ({ refused }) => refused),
      PROTOCOL,
    ),
    counter(
      'server.requests',
      '{request}',
      'Commands of the Redis protocol and requests of HTTP, whatever they ask for.',
      (from) => served(from, ({ requests }) => requests),
      PROTOCOL,
    ),
    counter(
      'http.errors',
      '{error}',
      'Requests of HTTP that were answered with an error.',
      (from) => from.told.samples('http.errors'),
      { code: 'the code of the answer, such as `UNAUTHORIZED`' },
    ),
    gauge(
      'tls.certificate.expiry.timestamp',
      's',
      'When the certificate of the node expires, since 1970.',
      ({ service }) => seconds(service.tls?.until.getTime()),
    ),
  ],
  'The process': [
    counter('process.cpu', 's', 'CPU time that the process has used.', () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    }),
    gauge(
      'process.eventloop.delay',
      's',
      'The 99th percentile of the delay of the event loop, since metrics were last collected.',
      eventLoopDelaySeconds,
    ),
  ],
};

export const allMetrics: readonly Metric[] = Object.values(METRICS).flat();

function flag(is: boolean): number {
  return is ? 1 : 0;
}

function isFull({ memory }: Sources['service']): boolean {
  return (memory?.full ?? []).length > 0;
}

function seconds(ms: number | null | undefined): number | null {
  return ms == null ? null : ms / 1_000;
}

/** Returns a sample for each other member that has a value. Two incarnations of one id share a label, and the later one wins. */
function others({ id, members }: Status, of: (member: Status['members'][number]) => number | null): Sample[] {
  const found = new Map<string, number>();
  for (const member of members) {
    const value = member.id === id ? null : of(member);
    if (value !== null) found.set(member.id, value);
  }
  return [...found].map(([member, value]) => ({ value, labels: { member } }));
}

function newestOf(status: Status | null) {
  return status?.checkpoints?.kept.findLast(({ agreed }) => agreed);
}

function served({ service }: Sources, of: (counts: ServerCounts) => number): Sample[] {
  return (['redis', 'http'] as const).flatMap((protocol) => {
    const counts = service.traffic?.[protocol] ?? null;
    return counts === null ? [] : [{ value: of(counts), labels: { protocol } }];
  });
}
