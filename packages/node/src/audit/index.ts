export type { AuditEntry } from './audit-entry.ts';
export { AUDIT_FILE, AuditLog, type AuditParts, readAudit } from './audit-log.ts';
export { auditMade } from './made-directory.ts';
