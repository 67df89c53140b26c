import type { RespCommand } from '../context/command.ts';
import { bitCommands } from './bits.ts';
import { blockingCommands } from './blocking.ts';
import { clientCommand } from './client.ts';
import { combinedScoreCommands } from './combined-scores.ts';
import { configCommand } from './config.ts';
import { connectionCommands } from './connection.ts';
import { databaseCommands } from './databases.ts';
import { expiryCommands } from './expiry.ts';
import { fieldExpiryCommands } from './field-expiry.ts';
import { hashCommands } from './hashes.ts';
import { keyspaceCommands } from './keyspace.ts';
import { listCommands } from './lists.ts';
import { monitorCommands } from './monitor.ts';
import { pubsubCommands } from './pubsub.ts';
import { randomMemberCommands } from './random-members.ts';
import { scanCommands } from './scans.ts';
import { scriptCommands } from './scripts.ts';
import { sentinelCommand } from './sentinel.ts';
import { serverCommands } from './server.ts';
import { sessionCommands } from './sessions.ts';
import { setCommands } from './sets.ts';
import { sortCommands } from './sort.ts';
import { sortedSetCommands } from './sorted-sets.ts';
import { streamGroupCommands } from './stream-groups.ts';
import { streamReadCommands } from './stream-reads.ts';
import { streamCommands } from './streams.ts';
import { stringCommands } from './strings.ts';
import { transactionCommands } from './transactions.ts';

/** Commands by their names, in lower case. */
export const TABLE: ReadonlyMap<string, RespCommand> = new Map(
  [
    ...stringCommands,
    ...bitCommands,
    ...expiryCommands,
    ...keyspaceCommands,
    ...databaseCommands,
    ...sortCommands,
    ...hashCommands,
    ...fieldExpiryCommands,
    ...listCommands,
    ...setCommands,
    ...sortedSetCommands,
    ...combinedScoreCommands,
    ...randomMemberCommands,
    ...scanCommands,
    ...blockingCommands,
    ...streamCommands,
    ...streamReadCommands,
    ...streamGroupCommands,
    ...transactionCommands(() => TABLE),
    ...scriptCommands,
    ...pubsubCommands,
    ...connectionCommands,
    clientCommand,
    ...serverCommands(() => TABLE),
    configCommand,
    ...monitorCommands,
    sentinelCommand,
    ...sessionCommands(() => TABLE),
  ].map((each) => [each.name, each]),
);
