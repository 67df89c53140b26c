/** Something that was ordered and concerns a whole cluster, and what has come of it. Texts are of outside: they are shown escaped. */
export interface AuditEntry {
  /** By the clock of the node, in milliseconds since 1970. */
  readonly time: number;
  /** The node that took the order. */
  readonly node: string;
  readonly order: 'members' | 'transfer' | 'skip' | 'restore' | 'recover';
  /** The order in words, such as `remove n3`. */
  readonly detail: string;
  /** Who has ordered it. */
  readonly by: string;
  /** `done`, or the error. */
  readonly outcome: string;
}

const ORDERS: readonly unknown[] = [
  'members',
  'transfer',
  'skip',
  'restore',
  'recover',
] satisfies AuditEntry['order'][];

/** A text is cut there: a reason of a skip has 1,024 bytes at most. */
const MOST_CHARACTERS = 1_200;

/** The entry with texts of a bounded length. */
export function bounded({ time, node, order, detail, by, outcome }: AuditEntry): AuditEntry {
  const [what, who, end] = [detail, by, outcome].map((text) => text.slice(0, MOST_CHARACTERS));
  return { time, node, order, detail: what ?? '', by: who ?? '', outcome: end ?? '' };
}

/** Reads a line of a file. Null if that is none: somebody may have written in it. */
export function entryOf(line: string): AuditEntry | null {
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
    ORDERS.includes(order) &&
    [node, detail, by, outcome].every((text) => typeof text === 'string');
  return isEntry ? bounded(value as AuditEntry) : null;
}
