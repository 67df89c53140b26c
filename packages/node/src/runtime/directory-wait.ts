/**
 * This file lets a starting node wait until another process or thread has released the node's data directory.
 *
 * The node retries its whole startup, and does not wait at the directory's lock. Startup binds ports and
 * reads files before it takes the lock, so a node that waited there would block the ports, and then act on
 * stale files. Between attempts, the node only looks for the lock's holder. If it took the lock as a test,
 * another starting node could mistake that for the lock of its own store plugin.
 */
import { type Clock, type Logger, SmaltiError } from '@smalti/core';
import { findLiveHolder } from '@smalti/platform-node/internal';
import { NODE_LOCK } from '../data-directory/layout.ts';
import { pause } from '../data-directory/pause.ts';
import { settingName } from '../settings/schema.ts';
import type { AllSettings } from '../settings/settings.ts';

/** The shortest pause between two checks of a holder that this process can see. */
const POLL_PAUSE_MS = 50;
/** The shortest pause after a refused start. Only a start reveals a holder in another container. */
const RETRY_PAUSE_MS = 250;
/** How long a taken port is retried although no holder is known. A node binds its ports before it locks. */
const PORT_GRACE_MS = 3_000;

type WaitSettings = Pick<AllSettings, 'data' | 'directoryTimeoutMs' | 'origin'>;

interface WaitDeps {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly logger: Logger;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs `start` once no other process holds the data directory, and again if another process has taken it
 * first. `start` must read the directory anew after a wait, and leave nothing open when it fails.
 * @throws SmaltiError `STORAGE_LOCKED` or `ADDRESS_IN_USE` after `directoryTimeoutMs`, `ABORTED`, or any
 * other error of `start`.
 */
export async function startWhenDirectoryIsFree<T>(
  settings: WaitSettings,
  { clock, logger, signal }: WaitDeps,
  start: (hasWaited: boolean) => Promise<T>,
): Promise<T> {
  const { data, directoryTimeoutMs = 0 } = settings;
  if (data === '') return await start(false);
  const deadline = clock.now() + directoryTimeoutMs;
  let portDeadline: number | undefined;
  let hasSeenHolder = false;
  for (let hasWaited = false; ; hasWaited = true) {
    let conflict = directoryTimeoutMs > 0 ? await findConflict(data) : null;
    const pauseMs = conflict === null ? RETRY_PAUSE_MS : POLL_PAUSE_MS;
    let isHolder = true;
    try {
      if (conflict === null) return await start(hasWaited);
    } catch (error) {
      if (!isInUseError(error)) throw error;
      const holder = await findLiveHolder(data, NODE_LOCK);
      if (holder?.isThisThread) throw error;
      // A stopping node releases its directory before its ports.
      isHolder = holder !== null || error.code === 'STORAGE_LOCKED' || hasSeenHolder;
      portDeadline ??= Math.min(deadline, clock.now() + PORT_GRACE_MS);
      if (!isHolder && clock.now() >= portDeadline) throw error;
      conflict = error;
    }
    const leftMs = deadline - clock.now();
    if (leftMs <= 0) throw withAdvice(conflict, settings);
    if (isHolder && !hasSeenHolder) {
      hasSeenHolder = true;
      const text = `startup is waiting up to ${directoryTimeoutMs} ms for another process to release the data directory`;
      logger.warn(`${text}: ${conflict.message}`, { code: conflict.code });
    }
    // Waiters that retried in step could each bind one of the ports, and all fail.
    await pause(Math.min(leftMs, pauseMs * (1 + Math.random())), clock, signal);
    if (signal?.aborted) {
      const text = `startup was aborted while waiting for the data directory: ${conflict.message}`;
      throw new SmaltiError('ABORTED', text);
    }
  }
}

/** Returns the error for a directory that another process or thread visibly holds, and otherwise null. */
async function findConflict(directory: string): Promise<SmaltiError | null> {
  const holder = await findLiveHolder(directory, NODE_LOCK);
  if (holder === null || holder.isThisThread) return null;
  const message = `${directory} is in use by ${holder.name}`;
  return new SmaltiError('STORAGE_LOCKED', message, { details: { directory } });
}

function isInUseError(error: unknown): error is SmaltiError {
  return error instanceof SmaltiError && (error.code === 'STORAGE_LOCKED' || error.code === 'ADDRESS_IN_USE');
}

function withAdvice(error: SmaltiError, settings: WaitSettings): SmaltiError {
  const { code, message, cause, details, retryable } = error;
  const name = settingName(settings, 'directoryTimeoutMs');
  const advice = settings.directoryTimeoutMs
    ? `The wait for it timed out after ${settings.directoryTimeoutMs} ms: stop the other process, or raise ${name}. ` +
      'A process manager must stop the old process without waiting for the new one to be ready'
    : `If a process manager starts the new process before it stops the old one, set ${name} to wait for the old one`;
  return new SmaltiError(code, `${message}. ${advice}`, { cause, details, retryable });
}
