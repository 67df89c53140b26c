import type { DrawnLimits, Limits } from './limit.ts';

/**
 * A time slice length that always counts as used up. Virtual time stands still during an event loop turn, so
 * no positive slice would ever expire. With this value, every piece of work yields.
 */
const SPENT_SLICE = -1;

/**
 * Every constant that a run may override, with its candidate values. Related constants have values that are
 * compatible in any combination. This is the only way to vary limits that are not user options and must be
 * equal on all nodes.
 */
export const LIMITS: Limits = {
  // Replicas must agree on these: a client session that expired on only one replica would make states
  // diverge.
  'core-internal/session-limits': [
    { name: 'SESSION_IDLE_MS', values: [600, 2_000, 8_000] },
    { name: 'SESSION_STEP_MS', values: [100, 2_000] },
    { name: 'MAX_SESSIONS', values: [2, 4, 12] },
    { name: 'MAX_SESSION_REPLY_BYTES', values: [200, 4_000] },
    { name: 'MAX_REPLY_BYTES', values: [800, 16_000] },
  ],
  'raft/session-table': [{ name: 'FREED_REPLY_BYTES', values: [0, 100, 700] }],
  'raft/open-session': [{ name: 'MIN_SWEEP_REPLIES', values: [1, 4] }],
  'raft/item-source': [{ name: 'MAX_BATCH_ITEMS', values: [1, 8] }],
  'core/walk': [
    { name: 'MAX_BATCH_CHUNKS', values: [1, 4] },
    { name: 'MAX_YIELD_BYTES', values: [64, 2_048] },
  ],
  'core/reach': [{ name: 'MAX_BATCH_CHUNKS', values: [1, 4] }],
  'core/dial': [{ name: 'RECHECK_ADDRESS_MS', values: [1_000, 5_000] }],
  'core/link-session': [{ name: 'MAX_WAITING_FOR_PONG', values: [256, 4_096] }],

  'raft/observers': [{ name: 'OBSERVER_SENDS_PER_HEARTBEAT', values: [1, 16] }],
  'raft/lag': [{ name: 'MAX_COMMIT_SAMPLES', values: [10, 20] }],
  'raft/freshness': [{ name: 'MAX_KEPT_ROUNDS', values: [1, 4] }],
  'raft/group-time': [
    { name: 'CLOCK_SKEW_THRESHOLD_MS', values: [200, 5_000] },
    { name: 'CLOCK_REQUEST_INTERVAL_MS', values: [300, 2_000] },
    { name: 'LEADER_TIME_TTL_MS', values: [1_000, 20_000] },
  ],
  // Each value must be at least the number of messages that one election campaign sends to all peers.
  'raft/persistence': [{ name: 'MAX_OUTBOX_MESSAGES', values: [12, 64] }],
  'raft/term-table': [{ name: 'MAX_TERM_ROWS', values: [1, 3] }],

  'raft/defaults': [
    { name: 'MAX_BATCH_ENTRIES', values: [1, 8, 64] },
    { name: 'MAX_BATCH_BYTES', values: [100, 4_000] },
  ],
  'raft/deadlines': [{ name: 'GRANULARITY_MS', values: [1, 100] }],
  'raft/forwarding': [
    { name: 'MAX_UNANSWERED_BYTES', values: [4_096, 65_536] },
    {
      name: 'SLOW_START',
      values: [
        { entries: 1, bytes: 100, forwards: 2 },
        { entries: 16, bytes: 4_000, forwards: 8 },
      ],
    },
  ],
  'raft/delay-limit': [
    { name: 'TARGET_DELAY_MS', values: [20, 200] },
    { name: 'MIN_LIMIT_BYTES', values: [2_048, 16_384] },
  ],
  'raft/drain-rate': [{ name: 'WINDOW_MS', values: [50, 2_000] }],
  'raft/commands': [{ name: 'SWEEP_THRESHOLD', values: [1, 32] }],
  'raft/backlog': [
    { name: 'MAX_COMMIT_DELAY_MS', values: [200, 1_000] },
    { name: 'MIN_BACKLOG_ENTRIES', values: [1, 32] },
    { name: 'RATE_WINDOW_MS', values: [200, 8_000] },
    { name: 'BURST_MS', values: [50, 300] },
  ],
  'raft/errors': [{ name: 'MAX_RETRY_MS', values: [50, 500] }],
  'raft/node': [{ name: 'GENERATION_INTERVAL_MS', values: [500, 5_000] }],
  'raft/applier': [
    { name: 'READ_BYTES', values: [200, 8_000] },
    { name: 'SLICE_MS', values: [SPENT_SLICE] },
  ],
  'raft/checkpoint-reader': [{ name: 'SLICE_MS', values: [SPENT_SLICE] }],
  'raft/ticker': [
    { name: 'TICK_GAP_MS', values: [1, 200] },
    { name: 'MAX_WAIT_MS', values: [200, 2_000] },
    { name: 'MAX_HELD_READS', values: [1, 16] },
  ],
  'raft/reads': [{ name: 'SWEEP_THRESHOLD', values: [1, 32] }],
  'raft/bootstrap': [{ name: 'RETRY_DELAY_MS', values: [50, 300] }],
  'raft/shutdown': [{ name: 'POLL_INTERVAL_MS', values: [1, 50] }],
  'raft/driver': [
    { name: 'DISK_PROBE_INTERVAL_MS', values: [50, 300] },
    { name: 'DISK_PROBE_BYTES', values: [512, 8_192] },
    { name: 'MAX_IDLE_TIMEOUTS', values: [1, 2] },
  ],
  'raft/bonds': [{ name: 'MAX_REFUSALS', values: [1, 4] }],
  'raft/staleness': [{ name: 'MAX_PENDING_BOUNDS', values: [1, 8] }],
  'raft/clock-watch': [
    { name: 'CLOCK_SKEW_THRESHOLD_MS', values: [100, 1_000] },
    { name: 'CHECK_INTERVAL_MS', values: [100] },
  ],
  'raft/client-sessions': [{ name: 'KEEP_RESULT_COMMANDS', values: [1, 16] }],
  'raft/joiner': [{ name: 'ATTEMPT_TIMEOUT_MS', values: [1_000, 2_500] }],
  'raft/member-requests': [{ name: 'MAX_IN_PROGRESS', values: [1, 4] }],
  'raft/dialer': [{ name: 'MAX_LEARNED_ADDRESSES', values: [12, 16] }],
  'raft/download-leases': [{ name: 'MIN_FULL_DISK_MS', values: [200, 2_000] }],
  'raft/skips-in-log': [{ name: 'READ_BYTES', values: [200, 8_000] }],
  'raft/pruner': [
    { name: 'POLL_INTERVAL_MS', values: [100, 1_000] },
    { name: 'SAMPLE_GAP_BYTES', values: [200, 4_000] },
    { name: 'MAX_SAMPLES', values: [4, 32] },
  ],
  'raft/marker-policy': [{ name: 'REQUEST_GAP_MS', values: [50, 5_000] }],
  'raft/agreement': [{ name: 'RETRY_DELAY_MS', values: [5, 500] }],
  'raft/installer': [{ name: 'LEASE_MS', values: [2_000, 10_000] }],
  'raft/kept-checkpoints': [{ name: 'RETRY_DELAY_MS', values: [100, 1_000] }],
  'raft/incoming-chunks': [{ name: 'MAX_HELD_BYTES', values: [1_000, 100_000] }],
  'raft/checkpoint-job': [
    { name: 'BATCH_BYTES', values: [1_000, 16_000] },
    { name: 'STEP_BYTES', values: [64, 512] },
    { name: 'TURN_BYTES', values: [256, 4_096] },
    { name: 'TURN_MS', values: [SPENT_SLICE] },
    { name: 'LEASE_MS', values: [3_600, 12_000], shares: { LEASE_RENEW_MS: 1 / 12 } },
    { name: 'DISK_FULL_RETRY_MS', values: [100, 1_000] },
  ],
  'raft/replica': [{ name: 'RESEND_HEARTBEATS', values: [1, 12] }],
  'raft/quarantine': [{ name: 'REPAIR_RETRY_MS', values: [200, 1_000] }],
  'raft/checkpoints-in-log': [{ name: 'MAX_AGREED_ROOTS', values: [2, 4] }],

  'raft/bounds': [
    { name: 'MAX_POLLS_PER_TURN', values: [1, 4] },
    { name: 'TURN_MS', values: [SPENT_SLICE] },
    { name: 'MAX_INBOX_BYTES', values: [300_000, 2_000_000] },
    { name: 'MAX_PAUSE_MS', values: [500, 4_000] },
    { name: 'UNSTORED_PROGRESS_FACTOR', values: [2, 5] },
  ],
  'raft/sync-host': [{ name: 'DEFAULT_STALL_MS', values: [5_000, 12_000] }],

  'sync-kit/request-table': [{ name: 'MAX_LATE', values: [1, 8] }],
  'sync-kit/latencies': [{ name: 'SAMPLES', values: [2, 16] }],
  'log-replay/appender': [
    { name: 'MAX_PENDING', values: [1, 8] },
    { name: 'MAX_PENDING_BYTES', values: [1_000, 64_000] },
  ],
  'log-replay/entry-server': [
    { name: 'MAX_QUEUED', values: [1, 4] },
    { name: 'MAX_OPEN', values: [1, 4] },
  ],

  'snapshot-sync/chunk-server': [
    { name: 'MAX_QUEUED', values: [2, 4] },
    { name: 'MAX_OPEN', values: [1, 4] },
    { name: 'MAX_READS', values: [1, 16] },
    { name: 'MAX_READS_PER_REPLY', values: [1, 16] },
  ],
  'snapshot-sync/chunk-fetcher': [{ name: 'MIN_BATCH_CHUNKS', values: [1, 4] }],
  'snapshot-sync/session': [{ name: 'MAX_REFUSALS', values: [1, 2] }],
  'snapshot-sync/checkpoint-switches': [{ name: 'MAX_FUTILE_SWITCHES', values: [1, 2] }],
  'snapshot-sync/lease-keeper': [{ name: 'RENEW_EVERY_MS', values: [100, 1_000] }],
  'snapshot-sync/messages': [
    { name: 'MAX_NAMES', values: [2, 32] },
    // Each value must allow for the checkpoint being created, the previous agreed checkpoint, and a
    // checkpoint that is leased to the peer.
    { name: 'MAX_OFFERED', values: [3, 4] },
  ],
  'snapshot-sync/missing-chunks': [
    { name: 'MAX_LOCAL_READS', values: [1, 4] },
    { name: 'PUT_BYTES', values: [1_000, 16_000] },
    { name: 'MAX_REPAIRS', values: [1, 4] },
    { name: 'LEASE_MS', values: [8_000, 30_000] },
    { name: 'MAX_ROOTS', values: [1, 2] },
  ],

  'storage-chunks/collection-schedule': [{ name: 'FULL_MS', values: [200, 1_000] }],
  'storage-chunks/collector': [
    { name: 'MAX_ROWS_PER_TURN', values: [1, 32] },
    { name: 'ROWS_PER_REMOVAL', values: [1, 16] },
    { name: 'COPY_BYTES', values: [1_000, 16_000] },
  ],
  'storage-chunks/environment': [{ name: 'TURN_MS', values: [SPENT_SLICE] }],
  'storage-chunks/tree-marker': [{ name: 'MAX_CHUNKS_PER_TURN', values: [1, 32] }],
  'storage-chunks/journal': [{ name: 'TURN_BYTES', values: [1_000, 16_000] }],
  'storage-chunks/chunk-reads': [
    { name: 'MAX_GAP', values: [0, 1_024] },
    { name: 'MAX_RUN', values: [4_096, 32_768] },
  ],
  'storage-chunks/pack-files': [{ name: 'PREALLOCATION_BYTES', values: [4_096, 32_768] }],

  'storage-wal/housekeeper': [
    { name: 'SLICE_BYTES', values: [500, 16_000] },
    { name: 'SPARE_SEGMENTS', values: [1, 2] },
    { name: 'MAX_SPREAD', values: [1.2, 1.6] },
  ],
  'storage-wal/segment-files': [
    { name: 'PIECE_BYTES', values: [8_192, 32_768] },
    { name: 'PIECE_PAUSE_MS', values: [1, 2_000] },
  ],
  'storage-wal/frame-reader': [{ name: 'MAX_GAP', values: [0, 512] }],

  // Listed last, so that the values sampled for the other limits are unaffected.
  'snapshot-sync/peer-leases': [{ name: 'MAX_REMEMBERED', values: [1, 2] }],
  'raft/limited-warnings': [{ name: 'MAX_KEYS', values: [1, 16] }],
  'raft/initial-view': [{ name: 'MAX_COPY_BYTES', values: [0] }],
  'raft/restore': [{ name: 'MIN_DEFERRED_BYTES', values: [0] }],
};

/**
 * The limits of a service's indexes. Only the runs of the whole product have a service, so those of the core
 * never draw them. Their indexed map has about 20 rows of 40 bytes.
 */
export const INDEX_LIMITS: Limits = {
  'machine/entry-reads': [
    { name: 'MAX_SORTED_ROWS', values: [0, 8, 16] },
    { name: 'MAX_SORTED_PAGED_BYTES', values: [400, 800] },
  ],
  'machine/index-work': [
    { name: 'MAX_BACKFILL_ROWS', values: [1, 3, 8] },
    { name: 'MAX_BACKFILL_BYTES', values: [200, 400] },
    { name: 'MAX_VISITED_ENTRIES', values: [3, 8] },
    { name: 'MAX_STEP_MS', values: [SPENT_SLICE, 1, 1, 1, 1] },
  ],
  'machine/page-scan': [{ name: 'MAX_REJECTED_ROWS', values: [1, 2, 4] }],
};

/** With these limits, a starting node defers the load of any checkpoint. */
export const DEFERRED_LOAD_LIMITS: DrawnLimits = { 'raft/restore:MIN_DEFERRED_BYTES': 0 };
