// Apart from the table, whose declarations need the types of Node.js.
import { TABLE } from './commands/table.ts';

/** A Redis command, as the reference describes it. */
export interface RedisCommandDescription {
  readonly name: string;
  readonly group: string;
  readonly summary: string;
  /** How the command differs from Redis, or null if it does not. */
  readonly differs: string | null;
  /** True if the command is allowed between `MULTI` and `EXEC`. */
  readonly inTransactions: boolean;
}

/** Returns all commands of the dispatch table. */
export function redisCommandDescriptions(): readonly RedisCommandDescription[] {
  return [...TABLE.values()].map(({ name, group, summary, differs = null, inTransaction }) => ({
    name,
    group,
    summary,
    differs,
    inTransactions: inTransaction !== 'never',
  }));
}
