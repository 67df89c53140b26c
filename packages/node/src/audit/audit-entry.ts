/**
 * An admin operation that affects the whole cluster, and its outcome. The texts are untrusted, so escape them
 * for display.
 */
export interface AuditEntry {
  /** The node's wall-clock time, in milliseconds since 1970. */
  readonly time: number;
  /** The node that received the request. */
  readonly node: string;
  readonly order: 'members' | 'transfer' | 'skip' | 'restore' | 'recover' | 'jobs' | 'calls';
  /** A description of the operation, such as `remove n3`. */
  readonly detail: string;
  /** Identifies the requester. */
  readonly by: string;
  /** `done`, or the error. */
  readonly outcome: string;
}

/** The fields of an audit entry that the admin operation supplies. */
export type AuditOrder = Omit<AuditEntry, 'time' | 'node'>;

const OPERATIONS: readonly unknown[] = [
  'members',
  'transfer',
  'skip',
  'restore',
  'recover',
  'jobs',
  'calls',
] satisfies AuditEntry['order'][];

/**
 * Texts are truncated to this length, which fits the reason given for skipping a log entry (at most 1,024
 * bytes).
 */
const MAX_CHARACTERS = 1_200;

/** Returns the entry with its texts truncated. */
export function truncateEntry({ time, node, order, detail, by, outcome }: AuditEntry): AuditEntry {
  const [what, who, end] = [detail, by, outcome].map((text) => text.slice(0, MAX_CHARACTERS));
  return { time, node, order, detail: what ?? '', by: who ?? '', outcome: end ?? '' };
}

/**
 * Parses a line of the audit file. Returns null if the line is invalid, since the file may have been edited.
 */
export function parseAuditEntry(line: string): AuditEntry | null {
  let value: Partial<Record<keyof AuditEntry, unknown>> | null;
  try {
    value = JSON.parse(line) as typeof value;
  } catch {
    return null;
  }
  if (typeof value !== 'object' || value === null) return null;
  const { time, node, order, detail, by, outcome } = value;
  const isEntry =
    Number.isFinite(time) &&
    OPERATIONS.includes(order) &&
    [node, detail, by, outcome].every((text) => typeof text === 'string');
  return isEntry ? truncateEntry(value as AuditEntry) : null;
}
