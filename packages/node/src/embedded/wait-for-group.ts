import type { LogFields, Logger } from '@smalti/core';
import { stderrLogger } from '@smalti/platform-node';
import type { KvGroup } from '../service/index.ts';

/** How often a process that waits for its group logs the reason. */
const LOG_INTERVAL_MS = 5_000;
/** Warning codes that are expected while processes start one after another. */
const USUAL: ReadonlySet<unknown> = new Set(['LINK_LOST', 'UNKNOWN_GROUP']);

/** Logs warnings and errors to stderr, but suppresses the expected warnings until the group is online. */
export class StartLogger implements Logger {
  #isStarting = true;

  started(): void {
    this.#isStarting = false;
  }

  debug(): void {}

  info(): void {}

  warn(message: string, fields?: LogFields): void {
    if (!this.#isStarting || !USUAL.has(fields?.code)) stderrLogger.warn(message, fields);
  }

  error(message: string, fields?: LogFields): void {
    stderrLogger.error(message, fields);
  }

  with(): Logger {
    return this;
  }
}

/** The group to wait for, and the known reason why it is not online. */
interface Awaited {
  readonly group: Pick<KvGroup, 'when'>;
  readonly waitsFor: string;
}

/** Resolves when the group can be read and written on this node. Until then, it periodically logs what it is waiting for. */
export async function waitForGroup(
  member: Awaited,
  logger: Logger,
  signal: AbortSignal | undefined,
): Promise<void> {
  const logTimer = setInterval(() => logger.warn(`waits for its group: ${member.waitsFor}`), LOG_INTERVAL_MS);
  try {
    await member.group.when.online(signal === undefined ? {} : { signal });
  } finally {
    clearInterval(logTimer);
  }
}
