import { createRequire } from 'node:module';
import { VERSION } from '../version.ts';
import type { OpenTelemetryApi, OpenTelemetryMeter, OpenTelemetryTracer } from './open-telemetry.ts';

/** Not by an import: a bundle would get a copy of its own, which knows nothing of what the program has set up. */
const load = createRequire(import.meta.url);
/** The global in which all copies of version 1 of the package keep what a program sets up. */
const SET_UP = Symbol.for('opentelemetry.js.api.1');

/** The package as the program has it, or null. */
export function openTelemetryApi(): OpenTelemetryApi | null {
  try {
    return load('@opentelemetry/api') as OpenTelemetryApi;
  } catch {
    return null;
  }
}

/** What this process was started with, as with `NODE_OPTIONS=--import=…`; null if there is nothing. */
export function openTelemetryOfProcess(): {
  readonly meter: OpenTelemetryMeter;
  readonly tracer: OpenTelemetryTracer | null;
} | null {
  // Loading the package is a twentieth of a node's start.
  const api = SET_UP in globalThis ? openTelemetryApi() : null;
  if (api === null) return null;
  const provider = api.trace.getTracerProvider();
  // One that only stands for another gives none as long as there is no other.
  const tracer =
    provider.getDelegateTracer === undefined
      ? provider.getTracer('smalti', VERSION)
      : provider.getDelegateTracer('smalti', VERSION);
  return { meter: api.metrics.getMeter('smalti', VERSION), tracer: tracer ?? null };
}
