import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { expect, it, onTestFinished } from 'vitest';

const RULES = join(import.meta.dirname, '../../../../docs/prometheus-alerts.yml');
/** Each scenario lasts this long, with one sample per minute. */
const MINUTES = 40;

/** The value of a series in a minute; null if the series is absent. */
type Values = number | null | ((minute: number) => number | null);
type Series = Readonly<Record<string, Values>>;

interface Scenario {
  readonly name: string;
  /**
   * The differences of the nodes from a healthy cluster that n1 leads. While `up` is 0, a node has no other
   * series.
   */
  readonly nodes?: Readonly<Record<string, Series>>;
  readonly all?: Series;
  /** The name of the Prometheus job, if it matters. */
  readonly job?: string;
  /** The alerts that fire at some time. No other alert may ever fire. */
  readonly fires: readonly string[];
  /** The minute from which they fire without interruption. */
  readonly steadyFrom?: number;
}

const from = (start: number, before: number | null, after: number | null) => (minute: number) =>
  minute < start ? before : after;
const during =
  (start: number, end: number, inside: number | null, outside: number | null) => (minute: number) =>
    minute >= start && minute < end ? inside : outside;

const DEAD = 'smalti_queue_outcomes_total{queue="mails",outcome="dead"}';
const NEW_DEAD = 'smalti_queue_outcomes_total{queue="payouts",outcome="dead"}';
const OTHER_DEAD = 'smalti_queue_jobs{queue="(other)",state="dead"}';
const WAIT = 'smalti_queue_wait_seconds{queue="mails"}';
const PAUSED = 'smalti_queue_paused{queue="mails"}';
const BACKLOG = 'smalti_queue_memory_bytes{queue="mails"}';
const DELAY = 'smalti_schedule_delay_seconds{queue="schedule:nightly"}';
const UNHANDLED = 'smalti_service_scheduled_tasks{name="(other)",state="pending"}';
const LAG = 'smalti_member_lag{member="n3"}';
const REACHABLE = 'smalti_member_reachable{member="n3"}';
const FAST_SYNCS = 'smalti_disk_sync_duration_seconds_bucket{le="0.05"}';
const STALLED = 'smalti_node_stalled{waits_for="the disk"}';
const AGE = 'smalti_archive_age_seconds';

const FOLLOWER: Series = {
  up: 1,
  smalti_node_leading: 0,
  smalti_node_online: 1,
  smalti_node_trouble: 0,
  smalti_node_stalled: 0,
  smalti_leader_changes_total: 7,
  [REACHABLE]: 1,
  [FAST_SYNCS]: (minute) => 100 * minute,
  'smalti_disk_sync_duration_seconds_bucket{le="1"}': (minute) => 100 * minute,
  'smalti_disk_sync_duration_seconds_bucket{le="+Inf"}': (minute) => 100 * minute,
  smalti_memory_used_bytes: 60,
  smalti_memory_limit_bytes: 100,
  smalti_disk_free_bytes: 50,
  smalti_disk_capacity_bytes: 100,
  [WAIT]: 0,
  [PAUSED]: 0,
  // The jobs died before the scenario, and the sum over two clusters would be a backlog.
  [DEAD]: 5,
  [OTHER_DEAD]: 2,
  [BACKLOG]: 30,
  [DELAY]: 0,
  [UNHANDLED]: 0,
  smalti_lock_wait_seconds: 0,
  smalti_checkpoint_divergence_alarm: 0,
  smalti_checkpoint_distance: 1_000,
  smalti_archive_configured: 1,
  smalti_archive_failing: 0,
  smalti_archive_warnings: 0,
  smalti_tls_certificate_expiry_timestamp_seconds: 30 * 86_400,
};
const LEADER: Series = { smalti_node_leading: 1, [AGE]: 10, [LAG]: 0 };
/** OpenTelemetry reports these gauges for a node that has closed, while its process goes on. */
const CLOSED: Series = Object.fromEntries(
  Object.keys({ ...FOLLOWER, ...LEADER })
    .filter((name) => !/^up$|_total|_bucket/.test(name))
    .map((name) => [name, -1]),
);
const NO_ARCHIVE: Series = {
  smalti_archive_configured: 0,
  smalti_archive_failing: null,
  smalti_archive_warnings: null,
  [AGE]: null,
};

/**
 * Lets n1 and n2 lead in turns of four minutes. The leader has the values of `series`, except in the first
 * minute of its turn.
 */
function inTurns(series: Readonly<Record<string, number | null>>): Record<string, Series> {
  const ofNode = (turn: number): Series => {
    const leads = (minute: number): boolean => Math.floor(minute / 4) % 2 === turn;
    const own = Object.entries({ [AGE]: 10, [LAG]: 0, ...series }).map(([name, value]) => [
      name,
      (minute: number) => (leads(minute) && minute % 4 > 0 ? value : (FOLLOWER[name] ?? null)),
    ]);
    return { ...Object.fromEntries(own), smalti_node_leading: (minute) => Number(leads(minute)) };
  };
  return { n1: ofNode(0), n2: ofNode(1) };
}

const SCENARIOS: readonly Scenario[] = [
  { name: 'nothing happens', fires: [] },
  { name: 'the leader changes now and then', nodes: inTurns({}), fires: [] },
  { name: 'there is no archive', all: NO_ARCHIVE, fires: [] },
  { name: 'a paused queue has old jobs', all: { [WAIT]: 900, [PAUSED]: 1 }, fires: [] },
  {
    name: 'a node restarts, and replays old counts',
    nodes: {
      n2: {
        up: during(20, 21, 0, 1),
        smalti_node_online: during(21, 23, 0, 1),
        smalti_leader_changes_total: from(20, 7, 1),
        [DEAD]: during(21, 23, 1, 5),
        [WAIT]: during(21, 23, 9_000, 0),
      },
    },
    fires: [],
  },
  { name: 'all nodes restart', all: { up: during(20, 21, 0, 1) }, fires: [] },
  { name: 'a rolling restart', all: { smalti_leader_changes_total: from(20, 7, 11) }, fires: [] },
  { name: 'a node is added', nodes: { n3: { up: from(20, null, 1) } }, fires: [] },
  { name: 'the counts of a queue expire', all: { [DEAD]: from(20, 5, 0) }, fires: [] },
  { name: 'one backup fails', nodes: { n1: { smalti_archive_failing: during(20, 21, 1, 0) } }, fires: [] },
  { name: 'a disk hangs for a moment', nodes: { n3: { [STALLED]: during(20, 21, 1, null) } }, fires: [] },
  {
    name: 'the disk of a follower hangs',
    nodes: { n3: { [STALLED]: from(15, null, 1) } },
    fires: ['NodeStalled'],
    steadyFrom: 16,
  },
  {
    name: 'a follower is down',
    nodes: { n1: { [REACHABLE]: from(15, 1, 0) }, n3: { up: from(15, 1, 0) } },
    fires: ['NodeDown', 'MemberUnreachable'],
    steadyFrom: 20,
  },
  {
    name: 'all nodes are down',
    all: { up: from(12, 1, 0) },
    fires: ['NoLeader', 'NodeDown', 'NoRecentBackup'],
    steadyFrom: 28,
  },
  {
    name: 'no node leads',
    all: { smalti_node_leading: from(15, null, 0) },
    fires: ['NoLeader'],
    steadyFrom: 16,
  },
  { name: 'a node has never been up', job: 'smalti-shop', nodes: { n3: { up: 0 } }, fires: ['NodeDown'] },
  { name: 'a target of another product is down', job: 'shop', all: { up: 0 }, fires: [] },
  { name: 'two nodes lead', nodes: { n2: LEADER }, fires: ['SeveralLeaders'] },
  {
    name: 'a partitioned node has a stale state',
    nodes: { n3: { smalti_node_online: 0, [WAIT]: 900, [DELAY]: 900, smalti_lock_wait_seconds: 900 } },
    fires: ['NodeOffline'],
  },
  { name: 'a node is degraded', nodes: { n3: { smalti_node_trouble: 1 } }, fires: ['NodeDegraded'] },
  {
    name: 'the leader keeps changing, and the nodes restart',
    all: { smalti_leader_changes_total: (minute) => minute % 15 },
    fires: ['LeaderUnstable'],
    steadyFrom: 20,
  },
  {
    name: 'one disk is slow',
    nodes: { n2: { [FAST_SYNCS]: (minute) => 98.5 * minute } },
    fires: ['DiskSlow'],
  },
  {
    name: 'a member lags under all leaders',
    nodes: inTurns({ [LAG]: 200_000 }),
    fires: ['MemberLagging'],
    steadyFrom: 10,
  },
  { name: 'memory is short', nodes: { n2: { smalti_memory_used_bytes: 95 } }, fires: ['MemoryNearlyFull'] },
  { name: 'a disk is short', nodes: { n2: { smalti_disk_free_bytes: 5 } }, fires: ['DiskNearlyFull'] },
  { name: 'jobs wait', all: { [WAIT]: 400 }, fires: ['JobsWaiting'] },
  { name: 'a job dies', all: { [DEAD]: from(20, 5, 6) }, fires: ['JobsDead'] },
  { name: 'the first sample of a queue is 1', all: { [NEW_DEAD]: from(20, null, 1) }, fires: ['JobsDead'] },
  {
    name: 'a queue returns with a dead job',
    all: { [NEW_DEAD]: (minute) => (minute < 10 ? 0 : minute < 30 ? null : 1) },
    fires: ['JobsDead'],
  },
  { name: 'a job dies after the counts expired', all: { [DEAD]: from(20, 5, 1) }, fires: ['JobsDead'] },
  { name: 'a job of an unlabelled queue dies', all: { [OTHER_DEAD]: from(20, 2, 3) }, fires: ['JobsDead'] },
  { name: 'there is a backlog', all: { [BACKLOG]: 55 }, fires: ['QueueBacklog'] },
  {
    name: 'there is a backlog, and OpenTelemetry repeats -1 for a destroyed queue',
    all: { [BACKLOG]: 55, 'smalti_queue_memory_bytes{queue="old"}': -1 },
    fires: ['QueueBacklog'],
  },
  {
    name: 'two nodes lead, and OpenTelemetry repeats -1 for a closed node',
    nodes: { n2: LEADER, n3: CLOSED },
    fires: ['SeveralLeaders'],
  },
  {
    name: 'backups fail, and OpenTelemetry reports a former leader and a closed one',
    nodes: {
      n1: { [AGE]: 7_200, smalti_archive_failing: 1 },
      n2: { [AGE]: 9_000, [LAG]: -1, [REACHABLE]: -1 },
      n3: CLOSED,
    },
    fires: ['NoRecentBackup', 'BackupsFailing'],
  },
  {
    name: 'tasks have no handler, and OpenTelemetry repeats -1 for a closed node',
    all: { [UNHANDLED]: 3 },
    nodes: { n3: CLOSED },
    fires: ['TasksUnhandled'],
  },
  { name: 'OpenTelemetry resumes a series of dead jobs', all: { [OTHER_DEAD]: from(20, -1, 0) }, fires: [] },
  { name: 'a schedule is late', all: { [DELAY]: 400 }, fires: ['ScheduleLate'] },
  {
    name: 'a task fails',
    all: { 'smalti_service_scheduled_tasks{name="mail",state="failed"}': from(20, 0, 1) },
    fires: ['TasksFailed'],
  },
  {
    name: 'a task is pending',
    all: { 'smalti_service_scheduled_tasks{name="mail",state="pending"}': 1 },
    fires: [],
  },
  { name: 'a lock is awaited', all: { smalti_lock_wait_seconds: 400 }, fires: ['LockWait'] },
  {
    name: 'a node diverged',
    nodes: { n2: { smalti_checkpoint_divergence_alarm: 1 } },
    fires: ['StateDiverged'],
  },
  { name: 'the log grows', all: { smalti_checkpoint_distance: 4_000_000 }, fires: ['NoCheckpoint'] },
  {
    name: 'a script exceeds a limit',
    nodes: { n1: { 'smalti_scripts_stopped_total{limit="time"}': from(10, 0, 1) } },
    fires: ['ScriptsStopped'],
  },
  {
    name: 'a certificate is old',
    all: { smalti_tls_certificate_expiry_timestamp_seconds: 86_400 },
    fires: ['CertificateExpiring'],
  },
  {
    name: 'no leader has ever made a backup',
    nodes: inTurns({ [AGE]: null, smalti_archive_failing: 1 }),
    fires: ['NoRecentBackup', 'BackupsFailing'],
    steadyFrom: 10,
  },
  {
    name: 'the backup is old under all leaders',
    nodes: inTurns({ [AGE]: 7_200 }),
    fires: ['NoRecentBackup'],
    steadyFrom: 10,
  },
  {
    name: 'backups fail, and the nodes keep restarting',
    nodes: { n1: { [AGE]: null, smalti_archive_failing: 1 } },
    all: { up: (minute) => Number(minute % 4 !== 3) },
    fires: ['NoRecentBackup', 'BackupsFailing'],
    steadyFrom: 10,
  },
  {
    name: 'the leader has no archive',
    nodes: { n1: NO_ARCHIVE },
    fires: ['NoRecentBackup', 'LeaderWithoutArchive'],
  },
  {
    name: 'a deployment drops the archive',
    all: { smalti_archive_configured: from(12, 1, 0), [AGE]: from(12, 10, null) },
    fires: ['NoRecentBackup'],
  },
  {
    name: 'all leaders warn',
    nodes: inTurns({ smalti_archive_warnings: 2 }),
    fires: ['ArchiveWarnings'],
    steadyFrom: 10,
  },
  {
    name: 'a slow deploy adds a handler, and reaches the leader last',
    nodes: { n1: { [UNHANDLED]: during(8, 38, 3, 0) }, n2: { [UNHANDLED]: during(8, 25, 3, 0) } },
    fires: [],
  },
  {
    name: 'a deploy renames a handler, and the old leader runs the old tasks',
    all: { [UNHANDLED]: during(10, 20, 3, 0) },
    fires: [],
  },
  {
    name: 'no node has the handler of some tasks',
    all: { [UNHANDLED]: from(10, 0, 3) },
    nodes: {
      n2: {
        up: during(20, 21, 0, 1),
        smalti_node_online: during(21, 23, 0, 1),
        [UNHANDLED]: (minute) => (minute < 10 || minute === 21 ? 0 : 3),
      },
    },
    fires: ['TasksUnhandled'],
    steadyFrom: 25,
  },
];

/**
 * Returns the input of promtool for a cluster of three nodes. All clusters use the same node and queue names.
 */
function seriesOf(job: string, namespace: string, { nodes = {}, all = {} }: Partial<Scenario>) {
  return ['n1', 'n2', 'n3'].flatMap((node) => {
    const series: Series = { ...FOLLOWER, ...(node === 'n1' ? LEADER : {}), ...all, ...nodes[node] };
    const at = (name: string, minute: number): number | null => {
      const values = series[name] ?? null;
      return typeof values === 'function' ? values(minute) : values;
    };
    return Object.keys(series).map((name) => {
      const target = `job="${job}",namespace="${namespace}",instance="${node}:8001"`;
      const labels = name === 'up' ? target : `${target},node="${node}"`;
      const values = Array.from({ length: MINUTES + 1 }, (_, minute) =>
        name === 'up' || at('up', minute) === 1 ? (at(name, minute) ?? 'stale') : 'stale',
      );
      return {
        series: name.includes('{') ? name.replace('}', `,${labels}}`) : `${name}{${labels}}`,
        values: values.join(' '),
      };
    });
  });
}

/**
 * One Prometheus scrapes a cluster for each scenario, so an alert that mixes up clusters fails some of them.
 * Each cluster shares its job with some clusters, and its namespace with others.
 */
function promtoolTest() {
  const clusters = SCENARIOS.map((scenario, at) => ({
    scenario,
    job: scenario.job ?? `j${at % 6}`,
    namespace: `s${Math.floor(at / 6)}`,
  }));
  const checks = clusters.flatMap(({ scenario: { name, fires, steadyFrom }, job, namespace }) => {
    const firing = `ALERTS{alertstate="firing",job="${job}",namespace="${namespace}"}`;
    const check = (expr: string, value: number) => ({
      expr: `${expr} # ${name}`,
      eval_time: `${MINUTES}m`,
      exp_samples: fires.map((alert) => ({ labels: `{alertname="Smalti${alert}"}`, value })),
    });
    // Until a counter has been scraped for five minutes, its first sample counts as new.
    const ever = check(`group by (alertname) (count_over_time(${firing}[${MINUTES - 6}m]))`, 1);
    if (steadyFrom === undefined) return [ever];
    const range = `${(MINUTES - steadyFrom) * 60 + 30}s`;
    return [
      ever,
      check(`min by (alertname) (count_over_time(${firing}[${range}]))`, MINUTES - steadyFrom + 1),
    ];
  });
  const input = clusters.flatMap(({ scenario, job, namespace }) => seriesOf(job, namespace, scenario));
  return { rule_files: [RULES], tests: [{ interval: '1m', input_series: input, promql_expr_test: checks }] };
}

it('each alert fires for its cluster only, through restarts and leader changes', needs('promtool'), () => {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-alerts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'test.yml');
  writeFileSync(file, JSON.stringify(promtoolTest()));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
});

it('each alert has a scenario', () => {
  const alerts = readFileSync(RULES, 'utf8').match(/(?<=alert: Smalti)\w+/g);
  expect(new Set(SCENARIOS.flatMap(({ fires }) => fires))).toEqual(new Set(alerts));
});
