/** An expression and the legend of its series. */
type Query = readonly [expression: string, legend: string];

interface Panel {
  readonly title: string;
  readonly description: string;
  /** The Grafana name of the unit. */
  readonly unit: string;
  readonly queries: readonly Query[];
  /** The panel's width, out of 24 columns. */
  readonly width?: number;
  /**
   * Shows only the latest value, in large type. With `names`, the panel shows the series name instead of the
   * value.
   */
  readonly stat?: 'values' | 'names';
}

const rate = (metric: string, by: string): string => `sum by (${by}) (rate(${metric}[$__rate_interval]))`;
/** Every node reports the same queues, so their series must not be added up. */
const queueQuery = (metric: string): string => `max by (queue) (${metric} >= 0)`;
const quantile = (share: number, histogram: string): string =>
  `histogram_quantile(${share}, ${rate(`${histogram}_bucket`, 'le, node')})`;

/** With OpenTelemetry, a gauge's series that has ended has the value -1, which `>= 0` leaves out. */
const ROWS: Readonly<Record<string, readonly Panel[]>> = {
  Cluster: [
    {
      title: 'Leader',
      description: 'The current leader. Without one, writes fail.',
      unit: 'none',
      queries: [['smalti_node_leading == 1', '{{node}}']],
      width: 6,
      stat: 'names',
    },
    {
      title: 'Nodes online',
      description:
        'The leader, and the followers that have caught up with it. A stalled node may be online, but cannot serve.',
      unit: 'none',
      queries: [
        ['sum(smalti_node_online >= 0)', 'online'],
        ['sum(smalti_node_stalled >= 0)', 'stalled'],
      ],
      width: 6,
      stat: 'values',
    },
    {
      title: 'Degraded nodes',
      description: 'Nodes that report a problem; their /status gives the reason.',
      unit: 'none',
      queries: [['sum(smalti_node_trouble >= 0)', 'in trouble']],
      width: 6,
      stat: 'values',
    },
    {
      title: 'Elections',
      description: 'The Raft term increases with each election.',
      unit: 'none',
      queries: [['max(smalti_term >= 0)', 'term']],
      width: 6,
    },
  ],
  'Commands and reads': [
    {
      title: 'Commands',
      description: 'Commands per second, by outcome.',
      unit: 'ops',
      queries: [[rate('smalti_commands_total', 'outcome'), '{{outcome}}']],
    },
    {
      title: 'Command latency',
      description: 'From the call until the command was applied on the node that received it.',
      unit: 's',
      queries: [
        [quantile(0.5, 'smalti_command_duration_seconds'), '{{node}} half'],
        [quantile(0.99, 'smalti_command_duration_seconds'), '{{node}} 99 %'],
      ],
    },
    {
      title: 'Linearizable read latency',
      description: 'From the call to its result.',
      unit: 's',
      queries: [
        [quantile(0.5, 'smalti_read_duration_seconds'), '{{node}} half'],
        [quantile(0.99, 'smalti_read_duration_seconds'), '{{node}} 99 %'],
      ],
    },
    {
      title: 'Errors',
      description: 'Failed commands and reads per second, by error code.',
      unit: 'ops',
      queries: [[rate('smalti_errors_total', 'code'), '{{code}}']],
    },
    {
      title: 'Commands in flight',
      description: 'The share of the limit in use. At 100 %, commands fail with OVERLOADED.',
      unit: 'percentunit',
      queries: [['(smalti_pending_size_bytes >= 0) / smalti_pending_limit_bytes', '{{node}}']],
    },
    {
      title: 'Replication lag',
      description: 'Entries not yet known to be durable on a member.',
      unit: 'short',
      queries: [['smalti_member_lag >= 0', '{{member}}']],
    },
    {
      title: 'Traffic between members',
      description: 'Bytes sent per second. The bulk lane carries state sync and published messages.',
      unit: 'Bps',
      queries: [[rate('smalti_member_sent_bytes_total', 'member, lane'), 'to {{member}}, {{lane}}']],
    },
  ],
  'Disk and memory': [
    {
      title: 'Disk sync latency',
      description: 'Each write waits for an fsync on a majority of the nodes.',
      unit: 's',
      queries: [
        [quantile(0.5, 'smalti_disk_sync_duration_seconds'), '{{node}} half'],
        [quantile(0.99, 'smalti_disk_sync_duration_seconds'), '{{node}} 99 %'],
      ],
    },
    {
      title: 'Written to disk',
      description: 'Bytes written for the log and for checkpoints.',
      unit: 'Bps',
      queries: [
        [rate('smalti_disk_written_bytes_total', 'node'), '{{node}} log'],
        [rate('smalti_checkpoint_written_bytes_total', 'node'), '{{node}} checkpoints'],
      ],
    },
    {
      title: 'Size of log and checkpoint',
      description: 'Checkpoints allow the log to be compacted.',
      unit: 'bytes',
      queries: [
        ['smalti_log_size_bytes >= 0', '{{node}} log'],
        ['smalti_checkpoint_size_bytes >= 0', '{{node}} checkpoint'],
      ],
    },
    {
      title: 'Free disk space',
      description: "The free share of the data directory's file system.",
      unit: 'percentunit',
      queries: [['(smalti_disk_free_bytes >= 0) / smalti_disk_capacity_bytes', '{{node}}']],
    },
    {
      title: 'Memory',
      description: 'The share of the limit in use. At 100 %, writes that grow the state are refused.',
      unit: 'percentunit',
      queries: [['(smalti_memory_used_bytes >= 0) / smalti_memory_limit_bytes', '{{node}}']],
    },
    {
      title: 'Age of the newest checkpoint',
      description: 'By default, a checkpoint is due after an hour or after 64 MiB of log.',
      unit: 's',
      queries: [['smalti_checkpoint_age_seconds >= 0', '{{node}}']],
    },
    {
      title: 'Catching up',
      description: 'Data that nodes fetch from their peers to catch up.',
      unit: 'Bps',
      queries: [[rate('smalti_catchup_received_bytes_total', 'node'), '{{node}}']],
    },
  ],
  'Queues and locks': [
    {
      title: 'Waiting jobs',
      description: 'Jobs that are due and that no worker has taken.',
      unit: 'short',
      queries: [[queueQuery('smalti_queue_jobs{state="waiting"}'), '{{queue}}']],
    },
    {
      title: 'Oldest waiting job',
      description: 'It grows while the workers of a queue are missing or too slow.',
      unit: 's',
      queries: [[queueQuery('smalti_queue_wait_seconds'), '{{queue}}']],
    },
    {
      title: 'Job throughput',
      description: 'Completed jobs, failed attempts and dead jobs per second.',
      unit: 'ops',
      queries: [
        [
          'max by (queue, outcome) (rate(smalti_queue_outcomes_total[$__rate_interval]))',
          '{{queue}} {{outcome}}',
        ],
      ],
    },
    {
      title: 'Dead jobs',
      description: 'Jobs that stay in the dead-letter queue until they are retried or deleted.',
      unit: 'short',
      queries: [[queueQuery('smalti_queue_jobs{state="dead"}'), '{{queue}}']],
    },
    {
      title: 'Memory of queues',
      description: 'The estimated memory of each queue.',
      unit: 'bytes',
      queries: [[queueQuery('smalti_queue_memory_bytes'), '{{queue}}']],
    },
    {
      title: 'Locks',
      description: 'Holders of locks, and the processes that wait for one.',
      unit: 'short',
      queries: [
        ['max(smalti_lock_holders >= 0)', 'holders'],
        ['max(smalti_lock_waiters >= 0)', 'waiters'],
      ],
    },
  ],
  'Clients and processes': [
    {
      title: 'Connections',
      description: 'Open client connections.',
      unit: 'short',
      queries: [['smalti_server_connections >= 0', '{{node}} {{protocol}}']],
    },
    {
      title: 'Requests',
      description: 'Redis commands and HTTP requests per second.',
      unit: 'reqps',
      queries: [[rate('smalti_server_requests_total', 'node, protocol'), '{{node}} {{protocol}}']],
    },
    {
      title: 'Processor',
      description: 'The share of one core that a process uses.',
      unit: 'percentunit',
      queries: [[rate('smalti_process_cpu_seconds_total', 'node'), '{{node}}']],
    },
    {
      title: 'Event loop',
      description: 'The 99th percentile of event loop delay.',
      unit: 's',
      queries: [['smalti_process_eventloop_delay_seconds >= 0', '{{node}}']],
    },
  ],
};

/** All expressions of the dashboard. */
export const expressions: readonly string[] = Object.values(ROWS)
  .flat()
  .flatMap(({ queries }) => queries.map(([expression]) => expression));

const DATA_SOURCE = { type: 'prometheus', uid: '$source' };
const PANEL_HEIGHT = 8;
const PANEL_WIDTH = 8;

/** Returns the dashboard in Grafana's import format. */
export function dashboard(): string {
  const panels: unknown[] = [];
  let y = 0;
  for (const [title, row] of Object.entries(ROWS)) {
    panels.push({
      id: panels.length + 1,
      type: 'row',
      title,
      collapsed: false,
      gridPos: { x: 0, y, w: 24, h: 1 },
      panels: [],
    });
    y += 1;
    let x = 0;
    for (const panel of row) {
      const { width: w = PANEL_WIDTH } = panel;
      if (x + w > 24) [x, y] = [0, y + PANEL_HEIGHT];
      panels.push({ id: panels.length + 1, ...renderPanel(panel), gridPos: { x, y, w, h: PANEL_HEIGHT } });
      x += w;
    }
    y += PANEL_HEIGHT;
  }
  const whole = {
    uid: 'smalti',
    title: 'Smalti',
    tags: ['smalti'],
    schemaVersion: 39,
    editable: true,
    refresh: '10s',
    time: { from: 'now-1h', to: 'now' },
    templating: {
      list: [
        { name: 'source', label: 'Source', type: 'datasource', query: 'prometheus' },
        {
          name: 'job',
          label: 'Job',
          type: 'query',
          datasource: DATA_SOURCE,
          query: { query: 'label_values(smalti_node_info, job)', refId: 'jobs' },
          definition: 'label_values(smalti_node_info, job)',
          refresh: 2,
        },
      ],
    },
    panels,
  };
  return `${JSON.stringify(whole, null, 2)}\n`;
}

function renderPanel({ title, description, unit, queries, stat }: Panel): Record<string, unknown> {
  return {
    type: stat === undefined ? 'timeseries' : 'stat',
    title,
    description: description,
    datasource: DATA_SOURCE,
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    options:
      stat === undefined
        ? { legend: { displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi', sort: 'desc' } }
        : { textMode: stat === 'names' ? 'name' : 'value', reduceOptions: { calcs: ['lastNotNull'] } },
    targets: queries.map(([expression, legendFormat], at) => ({
      refId: String.fromCharCode(65 + at),
      datasource: DATA_SOURCE,
      expr: filterByJob(expression),
      legendFormat,
    })),
  };
}

/**
 * Restricts an expression to the selected Prometheus job, and makes units optional: OpenTelemetry's exporter
 * for Node.js omits them from names.
 */
export function filterByJob(expression: string): string {
  return expression.replaceAll(/\b(smalti_\w+)(?:\{([^}]+)\})?/g, (_, name: string, labels?: string) => {
    const selector = labels === undefined ? 'job="$job"' : `job="$job",${labels}`;
    const pattern = name.replace(/_(seconds|bytes)(?=$|_total$|_bucket$)/, '($&)?');
    return pattern === name ? `${name}{${selector}}` : `{__name__=~"${pattern}",${selector}}`;
  });
}
