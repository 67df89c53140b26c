import { userInfo } from 'node:os';
import { silentLogger } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';
import type { AuditEntry } from './audit-entry.ts';
import { AuditLog } from './audit-log.ts';

/** Records in the audit log how a directory was created, before its node first starts. */
export async function auditMade(
  directory: string,
  node: string,
  made: Pick<AuditEntry, 'order' | 'detail'>,
): Promise<void> {
  const audit = await AuditLog.open(directory, node, { clock: nodeClock, logger: silentLogger });
  audit.record({ ...made, by: `${userName()}, on the command line`, outcome: 'done' });
  await audit.close();
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // The user may have no name, for example in a container.
    return `user ${process.getuid?.() ?? 'unknown'}`;
  }
}
