import { BACKUPS_FAIL } from '@smalti/node/internal';
import type { BackupReport, ClusterView, DemoNode, MemberView, NodeReport } from '@smalti/node/internal/view';
import { describe, expect, it } from 'vitest';
import {
  decodeText,
  formatJson,
  formatName,
  hexDump,
  percentEncode,
  toEditableText,
  toLatin1,
} from '../../src/dashboard/browser/bytes.ts';
import { duration, formatSyncAmount, milliseconds } from '../../src/dashboard/browser/format.ts';
import { logEndOf, summarizeHealth } from '../../src/dashboard/browser/health.ts';
import { describeLatency, LagWatch, mergeEvents, WriteRates } from '../../src/dashboard/browser/history.ts';
import { otherDashboards } from '../../src/dashboard/browser/other-dashboards.ts';

const report = (id: string, more: Partial<NodeReport> = {}): NodeReport =>
  ({
    id,
    role: 'follower',
    online: true,
    term: 4,
    http: '127.0.0.1:8001',
    events: [],
    stall: null,
    catchUp: null,
    committed: 0,
    ...more,
  }) as NodeReport;
const member = (id: string, more: Partial<NodeReport> | null = {}): MemberView => ({
  id,
  incarnation: 'ab',
  role: 'voter',
  preference: 'normal',
  address: `10.0.0.${id.slice(1)}:9001`,
  report: more === null ? null : report(id, more),
});
const leader = member('n1', { role: 'leader', ledMs: 65_000 });
const createView = (members: readonly MemberView[], more: Partial<ClusterView> = {}): ClusterView => {
  return {
    by: 'n1',
    cluster: 'c',
    time: 0,
    leader: 'n1',
    term: 4,
    members,
    strangers: [],
    backups: null,
    rehearsal: null,
    ...more,
  };
};
const backupsIn = (state: BackupReport['state'], ...warnings: string[]) => ({
  backups: { state, location: 's3://b', ageMs: null, reason: null, warnings },
});
const demoView = (...states: DemoNode['state'][]) => ({
  writes: false,
  nodes: states.map((state, at) => ({ id: `n${at + 1}`, http: `127.0.0.1:800${at + 1}`, state })),
});

describe('the dashboard’s summary of a cluster', () => {
  const goes = { outcome: null } as never;
  const fetched = { online: false, leader: 'n1', trouble: null, catchUp: { outcome: 'done' } as never };
  it.each([
    ['All 3 nodes are healthy', createView([leader, member('n2'), member('n3')])],
    ['The only node is healthy', createView([leader])],
    ['n3 is down; the cluster is still available', createView([leader, member('n2'), member('n3', null)])],
    [
      'n2 and n3 are down; the cluster is still available',
      createView([leader, member('n2', null), member('n3', null)]),
    ],
    ['n3 is catching up', createView([leader, member('n2'), member('n3', { online: false, catchUp: goes })])],
    ['n2 is catching up', createView([leader, member('n2', fetched)])],
    [
      'n2 is down; the cluster is still available',
      createView([leader, member('n2', { ...fetched, leader: null })]),
    ],
    ['The only node is healthy', createView([leader], backupsIn('good'))],
    [
      'Backups fail',
      createView([member('n1', { role: 'leader', trouble: `${BACKUPS_FAIL}: 403` })], backupsIn('failing')),
    ],
    ['Backups fail', createView([leader, member('n2', { catchUp: goes })], backupsIn('failing'))],
    ['n2 is down, and backups fail', createView([leader, member('n2', null)], backupsIn('failing'))],
    ['Backups need attention', createView([leader], backupsIn('good', 'a second writer'))],
    ['No backup is known yet', createView([leader], backupsIn('pending'))],
    ['The state of the backups is unknown', createView([leader], backupsIn('unknown'))],
    ['n2 is degraded', createView([leader, member('n2', { trouble: 'the disk is full' })])],
    ['No leader', createView([member('n1'), member('n2'), member('n3', null)])],
    [
      'n1 is cut off from the others',
      createView([leader, member('n2')], { rehearsal: demoView('cut-off', 'runs') }),
    ],
    [
      'n2 is down; the cluster is still available',
      createView([leader, member('n2')], { rehearsal: demoView('runs', 'paused') }),
    ],
    [
      'The state of n2 diverged from other replicas',
      createView([
        leader,
        member('n2', { checkpoints: { newest: null, kept: 0, cutting: null, hasDiverged: true } }),
      ]),
    ],
  ])('%s', (title, view) => {
    expect(summarizeHealth(view).title).toBe(title);
  });

  it('names a stalled node and what it waits for, also if it leads', () => {
    const stalled = member('n1', { role: 'leader', stall: { waitsFor: 'its disk' } });
    expect(summarizeHealth(createView([stalled, member('n2'), member('n3', null)]))).toEqual({
      isWell: false,
      title: 'n1 is stalled, and n3 is down',
      more: 'n1 waits for its disk.',
    });
  });

  it('shows how long the leader has led, or what is missing for an election', () => {
    expect(summarizeHealth(createView([leader])).more).toBe('n1 has been the leader for 1 min, in term 4.');
    expect(summarizeHealth(createView([member('n1'), member('n2', null), member('n3', null)])).more).toMatch(
      /^Only 1 of 3 voters/,
    );
  });

  it('counts a voter that responds, although it is offline without a leader', () => {
    const offline = (id: string) => member(id, { online: false });
    const more = (...members: MemberView[]) => summarizeHealth(createView(members)).more;
    expect(more(offline('n1'), member('n2', null), member('n3', null))).toMatch(/^Only 1 of 3 voters/);
    expect(more(offline('n1'), offline('n2'), member('n3', null))).toMatch(/^The voters are electing/);
  });

  it('knows no position of a node that has never answered the leader', () => {
    const dead = member('n2', null);
    const endAt = (match: number) => {
      const followers = [{ id: 'n2', incarnation: 'ab', match, heardMs: null }];
      return logEndOf(createView([member('n1', { followers }), dead]), dead);
    };
    expect([endAt(0), endAt(70)]).toEqual([null, 70]);
  });

  it('measures no writes on a node that is cut off, and does not count its catch-up', () => {
    const rates = new WriteRates(9);
    const see = (time: number, applied: number, online: boolean) => {
      rates.addSample(createView([member('n1', { applied, online })], { time }));
      return [rates.isKnown, rates.newest];
    };
    see(0, 0, true);
    expect(see(1_000, 10, false)).toEqual([false, null]);
    expect(see(2_000, 9_000, true)).toEqual([true, null]);
    expect(see(3_000, 9_020, true)).toEqual([true, 20]);
  });

  describe('the lag of a member', () => {
    /** Returns the lag that is shown for views that are a second apart. */
    function shownLags(positions: readonly (readonly [committed: number, last: number])[], online = true) {
      const watch = new LagWatch();
      return positions.map(([committed, last], at) => {
        const follower = member('n2', { online, applied: 0, log: { last } as NodeReport['log'] });
        const view = createView([member('n1', { role: 'leader', committed }), follower], {
          time: at * 1_000,
        });
        watch.addSample(view);
        return watch.entriesBehind(view, follower);
      });
    }

    it('is hidden while the member is one round trip behind a busy leader, from the first view on', () => {
      const positions = [1, 2, 3, 4].map((second) => [second * 20_000, second * 20_000 - 6_000] as const);
      expect(shownLags(positions)).toEqual([0, 0, 0, 0]);
    });

    it('is shown once it has lasted for two seconds, however few entries it has', () => {
      const positions = [100, 100, 100, 100, 103].map((last) => [103, last] as const);
      expect(shownLags(positions)).toEqual([0, 0, 3, 3, 0]);
    });

    it('is shown at once if the member is offline', () => {
      expect(shownLags([[9_000, 100]], false)).toEqual([8_900]);
    });
  });

  it('raises no alarm for an observer that is gone', () => {
    const observer: MemberView = { ...member('n3', null), role: 'learner', preference: 'observer' };
    expect(summarizeHealth(createView([leader, member('n2'), observer]))).toEqual({
      isWell: true,
      title: 'All 2 nodes are healthy',
      more: 'n1 has been the leader for 1 min, in term 4. Observers that are not connected: n3.',
    });
  });

  it('shows an event once if several nodes have seen it, and again when it recurs', () => {
    const event = (time: number, key: string) =>
      ({ time, key, tone: 'plain', text: `${key} ${time}` }) as const;
    const view = createView([
      member('n1', { events: [event(10, 'a'), event(9_000, 'a')] }),
      member('n2', { events: [event(15, 'a'), event(20, 'b')] }),
    ]);
    expect(mergeEvents(view).map(({ text }) => text)).toEqual(['a 9000', 'b 20', 'a 10']);
  });

  it('shows an election once if a node learns of it much later', () => {
    const elected = (time: number) => ({ time, key: 'leader 3', tone: 'good', text: 'n1 leads' }) as const;
    const view = createView([
      member('n1', { events: [elected(10)] }),
      member('n2', { events: [elected(60_000)] }),
    ]);
    expect(mergeEvents(view).map(({ time }) => time)).toEqual([10]);
  });

  it('counts the writes that share entries, but not those that a node replays', () => {
    const rates = new WriteRates(3);
    const see = (time: number, n1: Partial<NodeReport>, n2: Partial<NodeReport>) =>
      rates.addSample(
        createView([member('n1', { upMs: time, ...n1 }), member('n2', { upMs: time, ...n2 })], { time }),
      );
    see(1_000, { applied: 0, writes: 0 }, { applied: 100, writes: 9_000 });
    // n1 catches up, and then restarts.
    see(2_000, { applied: 110, writes: 9_500 }, { applied: 110, writes: 9_500 });
    see(3_000, { applied: 120, writes: 30, upMs: 5 }, { applied: 120, writes: 9_700 });
    expect(rates.all).toEqual([500, 200]);
  });

  it('names the unit of a catch-up', () => {
    expect(formatSyncAmount(1, 'log-replay')).toBe('1 log entry');
    expect(formatSyncAmount(8, 'snapshot-sync')).toBe('8 chunks or log entries');
  });

  it('counts entries per second if no node counts writes, whichever node leads', () => {
    const rates = new WriteRates(2);
    const see = (time: number, applied: number) =>
      rates.addSample(createView([member('n1', { applied })], { time }));
    see(0, 100);
    see(1_000, 300);
    // The same view again.
    see(1_000, 300);
    see(3_000, 200);
    see(4_000, 1_300);
    expect(rates.all).toEqual([0, 1_000]);
  });
});

describe('the dashboards of other nodes', () => {
  const own = new URL('http://10.0.0.1:8001/');
  it('are at the hosts that the group lists, on their own ports', () => {
    const far = { http: '0.0.0.0:8001' };
    const view = createView([
      member('n1', far),
      member('n2', { http: '0.0.0.0:8005' }),
      member('n3', null),
      member('n4'),
    ]);
    expect(otherDashboards(view, own)).toEqual([{ id: 'n2', url: 'http://10.0.0.2:8005/' }]);
    expect(otherDashboards(view, new URL('http://proxy/smalti/'))).toEqual([]);
  });

  it('are those of the running nodes of smalti start', () => {
    const view = createView([leader], { rehearsal: demoView('runs', 'ended', 'runs') });
    expect(otherDashboards(view, own)).toEqual([{ id: 'n3', url: 'http://127.0.0.1:8003/' }]);
  });
});

describe('keys and values', () => {
  it('are shown as text if they are text, and otherwise as bytes', () => {
    expect(decodeText(toLatin1('grüße\n'))).toBe('grüße\n');
    expect(decodeText('\xff')).toBeNull();
    expect(decodeText('a\0b')).toBeNull();
    expect(formatName(toLatin1('a\tß'))).toBe('a\\tß');
    expect(formatName('a\xff')).toBe('a\\xff');
    expect(percentEncode('../\xff a')).toBe('%2e%2e%2f%ff%20a');
    expect(hexDump('smalti\0!')).toMatch(/^000000 {2}73 6d 61 6c 74 69 00 21 +smalti\.!$/);
  });

  it('are shown as JSON if that loses nothing', () => {
    expect(formatJson('{"a":[1]}')).toBe('{\n  "a": [\n    1\n  ]\n}');
    expect(formatJson('12')).toBeNull();
    expect(formatJson('[1')).toBeNull();
  });
});

it('formats numbers for humans', () => {
  expect([400, 59_000, 61_000, 7_200_000, 90_000_000, 900_000_000].map(duration)).toEqual([
    '0.4 s',
    '59 s',
    '1 min',
    '2 h',
    '1 day',
    '10 days',
  ]);
  expect([0.234, 5.67, 1_234].map(milliseconds)).toEqual(['0.23', '5.7', '1,234']);
});

describe('user data in the dashboard', () => {
  it('keeps every token of JSON as it was written', () => {
    const json = '{"b":1.10,"1":[1e400,-0,12345678901234567890,{}],"b":"\\u00e9\\", [x"}';
    expect(formatJson(json)).toBe(
      '{\n  "b": 1.10,\n  "1": [\n    1e400,\n    -0,\n    12345678901234567890,\n    {}\n  ],\n  "b": "\\u00e9\\", [x"\n}',
    );
    expect(formatJson('['.repeat(1_000) + ']'.repeat(1_000))).toBeNull();
  });

  it.each([
    ['user:\u200b1', 'user:\\u{200b}1'],
    ['\ufeffa', '\\u{feff}a'],
    ['a\u00a0b\u3164\u202e', 'a\\u{a0}b\\u{3164}\\u{202e}'],
    [' a b  c ', '\\x20a b \\x20c\\x20'],
    ['x\\ny', 'x\\\\ny'],
    ['caf\u00e9', 'caf\u00e9'],
    ['cafe\u0301', 'cafe\\u{301}'],
    ['', '(empty)'],
    ['(empty)', '\\x28empty)'],
  ])('shows the key %j as %s', (key, shown) => {
    expect(formatName(toLatin1(key))).toBe(shown);
  });

  it.each(['a\r\nb\r\n', 'a\rb', 'a\nb', 'a\r\nb\nc\r', '\ufeffa\r\n\u21b5\nb'])(
    'edits %j without changing other bytes',
    (value) => {
      const draft = toEditableText(decodeText(toLatin1(value)) ?? '');
      expect(draft.text).not.toContain('\r');
      expect(draft.restore(draft.text.replace('b', 'B!'))).toBe(value.replace('b', 'B!'));
    },
  );

  it('gives a new line the line end of the others', () => {
    expect(toEditableText('a\r\nb').restore('a\nb\nc')).toBe('a\r\nb\r\nc');
  });
});

it('says that there are no recent writes only after it has measured none', () => {
  const latency = (commands: NodeReport['commands'], ...rates: number[]) =>
    describeLatency({ members: [{ report: report('n1', { commands }) }] } as unknown as ClusterView, rates);
  expect([latency(null), latency(null, 0, 40, 0)]).toEqual(Array(2).fill('Latency: not measured yet.'));
  expect(latency(null, 40, ...Array(10).fill(0))).toBe('No recent writes.');
  expect(latency({ looked: 9, halfMs: 2, mostMs: 30 })).toBe(
    'Latency: median 2.0 ms, 99th percentile 30 ms.',
  );
});
