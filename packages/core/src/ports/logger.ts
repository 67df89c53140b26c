/** The structured fields of a log line. */
export type LogFields = Readonly<Record<string, unknown>>;

/** The port (injected interface) for logging. Calls never throw and never block. */
export interface Logger {
  /** Logs a detail that matters only for diagnosis. */
  debug(message: string, fields?: LogFields): void;
  /** Logs an event of normal operation. */
  info(message: string, fields?: LogFields): void;
  /** Logs a problem despite which the node continues. */
  warn(message: string, fields?: LogFields): void;
  /** Logs a failure that needs an operator's attention. */
  error(message: string, fields?: LogFields): void;
  /** Returns a logger that adds these fields to every line. */
  with(fields: LogFields): Logger;
}

/**
 * The port (injected interface) for metrics. Names are dotted, units are in the name (`wal.fsync_ms`). Calls
 * never throw.
 */
export interface Meter {
  /** Adds to a counter. */
  count(name: string, by?: number, labels?: Readonly<Record<string, string>>): void;
  /** Sets a gauge. */
  gauge(name: string, value: number, labels?: Readonly<Record<string, string>>): void;
  /** Records one observation of a distribution. */
  observe(name: string, value: number, labels?: Readonly<Record<string, string>>): void;
  /**
   * Records the same value as `times` separate observations. High-volume metrics, such as command latency,
   * are reported only through this method, once per turn of the event loop.
   */
  observeMany?(name: string, value: number, times: number, labels?: Readonly<Record<string, string>>): void;
}

const noop = (): void => {};

/** A logger that discards everything. */
export const silentLogger: Logger = /* @__PURE__ */ Object.freeze({
  debug: noop,
  info: noop,
  warn: noop,
  error: noop,
  with: (): Logger => silentLogger,
});

/** A meter that discards everything. */
export const silentMeter: Meter = /* @__PURE__ */ Object.freeze({ count: noop, gauge: noop, observe: noop });
