export type { AuditEntry, AuditOrder } from './audit-entry.ts';
export { AUDIT_FILE, type AuditDeps, AuditLog, readAudit } from './audit-log.ts';
export { auditMade } from './made-directory.ts';
