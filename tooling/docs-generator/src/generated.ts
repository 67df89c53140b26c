import { formatCliCommands, formatRedisCommands } from './tables/commands.ts';
import { errorCodeTables, httpErrorTable } from './tables/errors.ts';
import { eventsTable } from './tables/events.ts';
import { httpRoutesTable } from './tables/http.ts';
import { formatAlerts, formatMetrics } from './tables/metrics.ts';
import { fieldsTable, literalsTable, optionsTable, settingNamesTable } from './tables/options.ts';
import { formatPromises } from './tables/promises.ts';

const RAFT_SRC = 'packages/raft/src';
const NODE_SRC = 'packages/node/src';
const SERVER_SRC = 'packages/server/src';
const LIMIT_HEADER = ['limit', 'what it bounds, and what happens there'] as const;
const FIELD_HEADER = ['field', 'what it says'] as const;
const REASON_HEADER = ['reason', 'what it means, and what to do'] as const;

/**
 * The generators of the generated sections in the pages under docs, by name. A page marks such a section with
 * `<!-- generated: NAME -->`.
 */
export const SECTION_GENERATORS: Readonly<Record<string, () => string>> = {
  'command-line': formatCliCommands,
  'member-options': () => optionsTable(`${NODE_SRC}/embedded/generated/options.ts`, 'MemberOptions'),
  'tls-options': () => optionsTable(`${NODE_SRC}/embedded/generated/options.ts`, 'TlsOptions'),
  'setting-names': settingNamesTable,
  timing: () => fieldsTable(`${RAFT_SRC}/api/options.ts`, 'Timing', ['name', 'what it is, in milliseconds']),
  'group-limits': () => fieldsTable(`${RAFT_SRC}/api/options.ts`, 'Limits', LIMIT_HEADER),
  'server-limits': () => fieldsTable(`${NODE_SRC}/settings/schema.ts`, 'ServerLimits', LIMIT_HEADER),
  checkpoints: () =>
    optionsTable(`${RAFT_SRC}/api/checkpoint-options.ts`, 'CheckpointOptions', [
      'store',
      'format',
      'saver',
      'paging',
    ]),
  paging: () => optionsTable(`${RAFT_SRC}/api/checkpoint-options.ts`, 'PagingOptions'),
  'paging-fields': () => fieldsTable(`${RAFT_SRC}/api/checkpoints.ts`, 'PagingStatus', FIELD_HEADER),
  'error-codes': errorCodeTables,
  'http-error-codes': httpErrorTable,
  'member-refusals': () =>
    literalsTable(`${RAFT_SRC}/engine/membership/membership.ts`, 'ChangeRefusalReason', REASON_HEADER),
  'skip-refusals': () => literalsTable(`${RAFT_SRC}/api/errors.ts`, 'SkipRefusal', REASON_HEADER),
  'status-fields': () => fieldsTable(`${RAFT_SRC}/api/status.ts`, 'GroupStatus', FIELD_HEADER),
  'index-fields': () => fieldsTable('packages/node/src/view/work-view.ts', 'IndexReport', FIELD_HEADER),
  'node-facts': () => fieldsTable(`${SERVER_SRC}/http-routes/status-routes.ts`, 'NodeFacts', FIELD_HEADER),
  'member-fields': () => fieldsTable(`${RAFT_SRC}/api/status.ts`, 'MemberStatus', FIELD_HEADER),
  events: () => eventsTable(`${RAFT_SRC}/api/events.ts`, 'GroupEventBody', 'type'),
  'catch-up-events': () => eventsTable(`${RAFT_SRC}/api/events.ts`, 'CatchUpEvent', 'stage'),
  'checkpoint-events': () => eventsTable(`${RAFT_SRC}/api/checkpoints.ts`, 'CheckpointEvent', 'stage'),
  'http-routes': httpRoutesTable,
  alerts: formatAlerts,
  metrics: formatMetrics,
  promises: formatPromises,
  'redis-commands': formatRedisCommands,
};
