import { monitorEventLoopDelay } from 'node:perf_hooks';

const SAMPLE_MS = 20;
/** Fewer samples give no useful percentile. Collectors that read in quick succession get the same value. */
const MIN_SAMPLES = 25;

let delayHistogram: ReturnType<typeof monitorEventLoopDelay> | null = null;
let delayMs = 0;

/**
 * Returns the 99th percentile of the event loop's delay since the last call. Sampling starts with the first
 * call, which returns 0.
 */
export function eventLoopDelaySeconds(): number {
  if (delayHistogram === null) {
    delayHistogram = monitorEventLoopDelay({ resolution: SAMPLE_MS });
    delayHistogram.enable();
  }
  if (delayHistogram.count >= MIN_SAMPLES) {
    // A sample is the whole interval between two timers, in nanoseconds.
    delayMs = Math.max(0, delayHistogram.percentile(99) / 1e6 - SAMPLE_MS);
    delayHistogram.reset();
  }
  return delayMs / 1_000;
}
