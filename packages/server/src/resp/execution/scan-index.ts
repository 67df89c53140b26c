import type { Call } from '../context/command.ts';
import { failure, type Reply } from '../protocol/reply.ts';
import { inSlices } from './time-slices.ts';

/** The number of keys or members that are indexed between two checks of the clock. */
const STEP_SIZE = 1_024;
/** The same for one call from a script, which takes a few milliseconds. */
const SCRIPT_STEP_SIZE = 16 * STEP_SIZE;

/**
 * This error makes `redis.call` and `redis.pcall` repeat the command, because a script can be paused only
 * between two commands.
 */
export const CALL_AGAIN_ERROR = 'CALLAGAIN the command has not finished';

/**
 * Builds a scan index, and then answers with `page`. If the index is still incomplete after a while, the page
 * is empty and has the same position, which Redis allows: only the cursor 0 ends an iteration. The next call
 * continues the index, also in another script.
 *
 * @param grow indexes up to `maxItems` more keys or members, and returns true once the index is complete.
 */
export function withScanIndex(
  call: Call,
  grow: (maxItems: number) => boolean,
  page: () => Reply,
): Reply | null {
  const { script } = call;
  if (grow(script === undefined ? STEP_SIZE : SCRIPT_STEP_SIZE)) return page();
  if (script === undefined) {
    void inSlices(() => grow(STEP_SIZE)).then(() => call.reply(page()));
    return null;
  }
  if (!script.hasSpareTime?.()) return page();
  script.checkTime();
  return failure(CALL_AGAIN_ERROR);
}
