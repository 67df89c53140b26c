import type { Reply } from '../reply.ts';
import { inSlices } from '../time-slices.ts';
import type { Call } from './command.ts';

/** The number of keys or members that are indexed between two checks of the clock. */
const STEP_SIZE = 1_024;

/**
 * Builds a scan index, and then answers with `page`. If the index is still incomplete after a while, the page is empty and has the same
 * position, which Redis allows: only the cursor 0 ends an iteration. The next call continues the index, also in another script.
 *
 * @param grow indexes up to `most` more keys or members, and returns true once the index is complete.
 */
export function withScanIndex(call: Call, grow: (most: number) => boolean, page: () => Reply): Reply | null {
  if (grow(STEP_SIZE)) return page();
  if (call.script === undefined) {
    void inSlices(() => grow(STEP_SIZE)).then(() => call.reply(page()));
    return null;
  }
  // A script cannot be paused within a command.
  const end = performance.now() + (call.script.optionalWorkMs ?? 0);
  while (!grow(STEP_SIZE) && performance.now() < end) call.script.checkTime();
  return page();
}
