import { commandLine, redisCommands } from './tables/commands.ts';
import { errorCodes, httpErrorCodes } from './tables/errors.ts';
import { eventsTable } from './tables/events.ts';
import { httpRoutes } from './tables/http.ts';
import { alerts, metrics } from './tables/metrics.ts';
import { fieldsTable, literalsTable, optionsTable, settingNamesTable } from './tables/options.ts';
import { promises } from './tables/promises.ts';

const RAFT = 'packages/raft/src';
const NODE = 'packages/node/src';
const SERVER = 'packages/server/src';
const LIMIT = ['limit', 'what it bounds, and what happens there'] as const;
const FIELD = ['field', 'what it says'] as const;
const REASON = ['reason', 'what it means, and what to do'] as const;

/**
 * The generators of the generated sections in the pages under docs, by name. A page marks such a section with `<!-- generated: NAME
 * -->`.
 */
export const GENERATED: Readonly<Record<string, () => string>> = {
  'command-line': commandLine,
  'member-options': () => optionsTable(`${NODE}/embedded/generated/options.ts`, 'MemberOptions'),
  'server-options': () => optionsTable(`${NODE}/embedded/generated/options.ts`, 'ServerOptions'),
  'tls-options': () => optionsTable(`${NODE}/embedded/generated/options.ts`, 'TlsOptions'),
  'setting-names': settingNamesTable,
  timing: () => fieldsTable(`${RAFT}/api/options.ts`, 'Timing', ['name', 'what it is, in milliseconds']),
  'group-limits': () => fieldsTable(`${RAFT}/api/options.ts`, 'Limits', LIMIT),
  'server-limits': () => fieldsTable(`${NODE}/settings/schema.ts`, 'ServerLimits', LIMIT),
  checkpoints: () =>
    optionsTable(`${RAFT}/api/checkpoint-options.ts`, 'CheckpointOptions', [
      'store',
      'format',
      'saver',
      'paging',
    ]),
  paging: () => optionsTable(`${RAFT}/api/checkpoint-options.ts`, 'PagingOptions'),
  'paging-fields': () => fieldsTable(`${RAFT}/api/checkpoints.ts`, 'PagingStatus', FIELD),
  'error-codes': errorCodes,
  'http-error-codes': httpErrorCodes,
  'member-refusals': () =>
    literalsTable(`${RAFT}/engine/membership/membership.ts`, 'ChangeRefusalReason', REASON),
  'skip-refusals': () => literalsTable(`${RAFT}/api/errors.ts`, 'SkipRefusal', REASON),
  'status-fields': () => fieldsTable(`${RAFT}/api/status.ts`, 'GroupStatus', FIELD),
  'node-facts': () => fieldsTable(`${SERVER}/http-routes/status-routes.ts`, 'NodeFacts', FIELD),
  'member-fields': () => fieldsTable(`${RAFT}/api/status.ts`, 'MemberStatus', FIELD),
  events: () => eventsTable(`${RAFT}/api/events.ts`, 'GroupEventBody', 'type'),
  'catch-up-events': () => eventsTable(`${RAFT}/api/events.ts`, 'CatchUpEvent', 'stage'),
  'checkpoint-events': () => eventsTable(`${RAFT}/api/checkpoints.ts`, 'CheckpointEvent', 'stage'),
  'http-routes': httpRoutes,
  alerts,
  metrics,
  promises,
  'redis-commands': redisCommands,
};
