import type { AuditEntry } from '../audit/audit-entry.ts';

/** Who has ordered what on this node. */
export interface KvAudit {
  /** The newest last. */
  readonly entries: readonly AuditEntry[];
}
