import type { LogFields, Logger } from '@smalti/core';
import { stderrLogger } from '@smalti/platform-node';
import type { KvGroup } from '../service/index.ts';

/** How often a process that waits for its group says why, in milliseconds. */
const TELL_MS = 5_000;
/** What is usual while processes are started one after the other. */
const USUAL: ReadonlySet<unknown> = new Set(['LINK_LOST', 'UNKNOWN_GROUP']);

/** Warnings and errors on stderr, but for what is usual until the group is there. */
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

/** What is waited for, and why it is not there, as far as that is known. */
interface Awaited {
  readonly group: Pick<KvGroup, 'when'>;
  readonly waitsFor: string;
}

/** Resolves when the group can be read and written here; says meanwhile, now and then, what it waits for. */
export async function waitForGroup(
  member: Awaited,
  logger: Logger,
  signal: AbortSignal | undefined,
): Promise<void> {
  const tell = setInterval(() => logger.warn(`waits for its group: ${member.waitsFor}`), TELL_MS);
  try {
    await member.group.when.online(signal === undefined ? {} : { signal });
  } finally {
    clearInterval(tell);
  }
}
