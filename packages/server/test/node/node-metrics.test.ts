import { cursor, silentLogger } from '@smalti/core';
import { SERVICE } from '@smalti/core-internal';
import {
  allMetrics,
  CommandTimes,
  histogramBounds,
  measure,
  NodeMetrics,
  Recorder,
} from '@smalti/node/internal';
import { beforeEach, describe, expect, it } from 'vitest';
import { createApp } from '../../src/http/app.ts';
import { archiveStatus, DISK_STALL, FakeGroup, fakeService } from '../support/fake-group.ts';

let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let metrics: NodeMetrics;
let now: number;

beforeEach(() => {
  now = 1_000;
  group = new FakeGroup();
  service = fakeService(group);
  metrics = new NodeMetrics(service, () => now);
});

/** Returns the lines of one metric, without the metric name and the node label. */
async function lines(name: string): Promise<string[]> {
  const text = await metrics.text();
  return text
    .split('\n')
    .filter((line) => line.startsWith(name) && /[{ ]/.test(line[name.length] ?? ''))
    .map((line) => line.slice(name.length).replace(/,?node="n1"/, ''));
}

describe('the metrics of a node', () => {
  it('report the leader, and the lag of members', async () => {
    const member = { incarnation: 'b2'.repeat(16), address: '10.0.0.2:9001', role: 'voter', bonded: true };
    group.extraStatus.members.push(
      { ...member, id: 'n1', lag: 0, heardMs: null },
      { ...member, id: 'n2', lag: 7, heardMs: 250 },
    );
    expect(await lines('smalti_node_leading')).toEqual(['{} 1']);
    expect(await lines('smalti_term')).toEqual(['{} 2']);
    expect(await lines('smalti_members')).toEqual([
      '{role="voter"} 2',
      '{role="learner"} 0',
      '{role="outgoing"} 0',
    ]);
    expect(await lines('smalti_member_lag')).toEqual(['{member="n2"} 7']);
    expect(await lines('smalti_member_silence_seconds')).toEqual(['{member="n2"} 0.25']);
  });

  it('name the cause of a stall, and reset its sample afterwards', async () => {
    group.extraStatus.stall = DISK_STALL;
    expect(await lines('smalti_node_stalled')).toEqual(['{waits_for=""} 0', '{waits_for="its disk"} 1']);
    group.extraStatus.stall = null;
    expect(await lines('smalti_node_stalled')).toEqual(['{waits_for=""} 0', '{waits_for="its disk"} 0']);
  });

  it('add up the measurements of the node’s components, in seconds', async () => {
    const { meter } = metrics;
    meter.count('group.commands', 3, { outcome: 'applied' });
    meter.count('group.commands', 2, { outcome: 'applied' });
    meter.count('group.commands', 1, { outcome: 'unknown' });
    meter.observeMany?.('group.command_ms', 2.5, 4);
    meter.observeMany?.('group.command_ms', 20_000, 1);
    meter.observe('nobody knows', 1);
    expect(await lines('smalti_commands_total')).toEqual([
      '{outcome="applied"} 5',
      '{outcome="unknown"} 1',
      '{outcome="rejected"} 0',
      '{outcome="not-applied"} 0',
      '{outcome="failed"} 0',
    ]);
    const buckets = await lines('smalti_command_duration_seconds_bucket');
    expect(buckets).toContain('{le="0.001"} 0');
    expect(buckets).toContain('{le="0.0025"} 4');
    expect(buckets.slice(-2)).toEqual(['{le="10"} 4', '{le="+Inf"} 5']);
    expect(await lines('smalti_command_duration_seconds_sum')).toEqual(['{} 20.01']);
    expect(await lines('smalti_command_duration_seconds_count')).toEqual(['{} 5']);
  });

  it('have every counter from the start', async () => {
    const status = group.status();
    const sync = { session: null, totals: { done: 0, failed: 0, bytes: 0 } } as never;
    const checkpoints = { kept: [], paging: { coldReads: 0 } } as never;
    group.status = () => ({ ...status, sync, checkpoints });
    const counts = { connections: 0, accepted: 0, refused: 0, requests: 0 };
    Object.assign(service, {
      metrics,
      archive: { status: archiveStatus() },
      traffic: { redis: counts, http: counts },
    });
    createApp(service, silentLogger, { maxValueBytes: 1, adminToken: null });
    service.workerCounts.add('payouts', 1);
    const calls = [{ kind: 'command', name: 'hold', outcomes: { ok: 0 } }];
    const stats = () => ({ calls, maps: [], indexes: [], scheduled: [], unhandledTasks: [], liveQueries: 0 });
    Object.assign(group.machine, { [SERVICE]: { stats } });
    const absent = metrics
      .read()
      .filter(({ metric, samples }) => metric.kind === 'counter' && samples.length === 0);
    // The counters of a member begin when that member is added.
    expect(absent.filter(({ metric }) => !metric.labels?.member).map(({ metric }) => metric.name)).toEqual(
      [],
    );
    expect(await lines('smalti_errors_total')).toContain('{code="OVERLOADED"} 0');
    expect(await lines('smalti_http_errors_total')).toEqual(
      expect.arrayContaining(['{code="UNAUTHORIZED"} 0', '{code="TIMEOUT"} 0']),
    );
    expect(await lines('smalti_checkpoints_total')).toContain('{outcome="diverged"} 0');
    metrics.meter.count('group.reads', 2, { outcome: 'not-applied' });
    expect(await lines('smalti_reads_total')).toEqual(['{outcome="answered"} 0', '{outcome="failed"} 2']);
  });

  it('report failing backups and warnings', async () => {
    const values = async () =>
      (
        await Promise.all(
          ['archive_configured', 'archive_failing', 'archive_warnings', 'node_trouble'].map((name) =>
            lines(`smalti_${name}`),
          ),
        )
      ).map(([line]) => line?.slice(3));
    expect(await values()).toEqual(['0', undefined, undefined, '0']);
    service.archive = { status: archiveStatus() };
    expect(await values()).toEqual(['1', '0', '0', '0']);
    service.archive = { status: archiveStatus({ error: 'refused', warnings: ['a', 'b'] }) };
    expect(await values()).toEqual(['1', '1', '2', '1']);
  });

  it('count the events of the group', async () => {
    metrics.heard({ type: 'role', role: 'candidate', term: 3 as never, time: 0 });
    metrics.heard({ type: 'role', role: 'leader', term: 3 as never, time: 0 });
    metrics.heard({ type: 'leader', leader: 'n1' as never, term: 3 as never, time: 0 });
    metrics.heard({ type: 'leader', leader: null, term: 3 as never, time: 0 });
    expect(await lines('smalti_elections_total')).toEqual(['{} 1']);
    expect(await lines('smalti_leader_changes_total')).toEqual(['{} 1']);
  });

  it('report the age and size of the newest checkpoint', async () => {
    expect(await lines('smalti_checkpoint_age_seconds')).toEqual([]);
    const kept = [{ anchor: cursor(1, 5), root: 'ab', format: 1, bytes: 4_096, agreed: true }];
    group.kept = { kept } as never;
    group.applied = 12;
    now += 60_000;
    expect(await lines('smalti_checkpoint_age_seconds')).toEqual(['{} 60']);
    metrics.heard({
      type: 'checkpoint',
      stage: 'agreed',
      marker: cursor(1, 5),
      root: 'ab' as never,
      time: 0,
    });
    now += 5_000;
    expect(await lines('smalti_checkpoint_age_seconds')).toEqual(['{} 5']);
    expect(await lines('smalti_checkpoint_size_bytes')).toEqual(['{} 4096']);
    expect(await lines('smalti_checkpoint_distance')).toEqual(['{} 7']);
  });

  it('are marked as group metrics if they depend on its status', () => {
    group.kept = {
      kept: [{ anchor: cursor(1, 5), root: 'ab', format: 1, bytes: 4_096, agreed: true }],
    } as never;
    const from = { service, told: new Recorder(histogramBounds), now };
    const ofNode = allMetrics.filter(
      ({ isOfGroup, name }) => !isOfGroup && !name.startsWith('smalti.process.'),
    );
    expect(measure(ofNode, { ...from, status: group.status() })).toEqual(
      measure(ofNode, { ...from, status: null }),
    );
  });

  it('are available while the log is opening, and cover the process', async () => {
    service.group = null;
    expect(await lines('smalti_node_online')).toEqual(['{} 1']);
    expect(await lines('smalti_term')).toEqual([]);
    expect(await metrics.text()).toMatch(/^process_cpu_seconds_total \d/m);
  });

  it('have a bounded number of series, whatever labels a component uses', async () => {
    for (let i = 0; i < 1_000; i++) metrics.meter.count('http.errors', 1, { code: `CODE_${i}` });
    expect(await lines('smalti_http_errors_total')).toHaveLength(200);
  });

  it('escape external input', async () => {
    const member = { incarnation: 'b2'.repeat(16), address: '', role: 'voter', bonded: true, heardMs: 0 };
    group.extraStatus.members.push({ ...member, id: 'a"b\\c\nd', lag: 1 });
    expect(await lines('smalti_member_lag')).toEqual(['{member="a\\"b\\\\c\\nd"} 1']);
  });

  it('give the dashboard command latencies while it is open', () => {
    const times = new CommandTimes(() => now);
    service.times = times;
    times.report();
    metrics.meter.observeMany?.('group.command_ms', 3, 10);
    metrics.meter.observe('wal.sync_ms', 9);
    expect(times.report()).toEqual({ looked: 10, halfMs: 3, mostMs: 3 });
  });
});
