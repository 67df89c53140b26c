import { userInfo } from 'node:os';
import { silentLogger } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';
import type { AuditEntry } from './audit-entry.ts';
import { AuditLog } from './audit-log.ts';

/** Says in a directory that was made before its node starts how that came about. */
export async function auditMade(
  directory: string,
  node: string,
  made: Pick<AuditEntry, 'order' | 'detail'>,
): Promise<void> {
  const audit = await AuditLog.open(directory, node, { clock: nodeClock, logger: silentLogger });
  audit.record({ ...made, by: `${userName()}, by the command line`, outcome: 'done' });
  await audit.close();
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // As in a container whose user has no name.
    return `user ${process.getuid?.() ?? 'unknown'}`;
  }
}
