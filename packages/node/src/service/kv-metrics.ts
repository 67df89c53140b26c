import type { Meter } from '@smalti/core';

/** What can be measured of a node, as far as its servers need it. */
export interface KvMetrics {
  /** Takes what the servers count. */
  readonly meter: Meter;
  /** All of it, in the text format of Prometheus. */
  text(): Promise<string>;
}
