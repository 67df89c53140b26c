import { commandLine, redisCommands } from './tables/commands.ts';
import { errorCodes, httpErrorCodes } from './tables/errors.ts';
import { eventsOf } from './tables/events.ts';
import { httpRoutes } from './tables/http.ts';
import { alerts, metrics } from './tables/metrics.ts';
import { fieldsOf, optionsOf, settingNamesTable, wordsOf } from './tables/options.ts';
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
  'member-options': () => optionsOf(`${NODE}/embedded/generated/options.ts`, 'MemberOptions'),
  'server-options': () => optionsOf(`${NODE}/embedded/generated/options.ts`, 'ServerOptions'),
  'tls-options': () => optionsOf(`${NODE}/embedded/generated/options.ts`, 'TlsOptions'),
  'setting-names': settingNamesTable,
  timing: () => fieldsOf(`${RAFT}/api/options.ts`, 'Timing', ['name', 'what it is, in milliseconds']),
  'group-limits': () => fieldsOf(`${RAFT}/api/options.ts`, 'Limits', LIMIT),
  'server-limits': () => fieldsOf(`${NODE}/settings/schema.ts`, 'ServerLimits', LIMIT),
  checkpoints: () =>
    optionsOf(`${RAFT}/api/checkpoint-options.ts`, 'CheckpointOptions', [
      'store',
      'format',
      'saver',
      'paging',
    ]),
  paging: () => optionsOf(`${RAFT}/api/checkpoint-options.ts`, 'PagingOptions'),
  'paging-fields': () => fieldsOf(`${RAFT}/api/checkpoints.ts`, 'PagingStatus', FIELD),
  'error-codes': errorCodes,
  'http-error-codes': httpErrorCodes,
  'member-refusals': () => wordsOf(`${RAFT}/engine/membership/membership.ts`, 'ChangeRefusalReason', REASON),
  'skip-refusals': () => wordsOf(`${RAFT}/api/errors.ts`, 'SkipRefusal', REASON),
  'status-fields': () => fieldsOf(`${RAFT}/api/status.ts`, 'GroupStatus', FIELD),
  'node-facts': () => fieldsOf(`${SERVER}/http-routes/status-routes.ts`, 'NodeFacts', FIELD),
  'member-fields': () => fieldsOf(`${RAFT}/api/status.ts`, 'MemberStatus', FIELD),
  events: () => eventsOf(`${RAFT}/api/events.ts`, 'GroupEventBody', 'type'),
  'catch-up-events': () => eventsOf(`${RAFT}/api/events.ts`, 'CatchUpEvent', 'stage'),
  'checkpoint-events': () => eventsOf(`${RAFT}/api/checkpoints.ts`, 'CheckpointEvent', 'stage'),
  'http-routes': httpRoutes,
  alerts,
  metrics,
  promises,
  'redis-commands': redisCommands,
};
