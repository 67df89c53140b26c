import { VERSION } from '../service/version.ts';
import type { OpenTelemetryApi, OpenTelemetryMeter, OpenTelemetryTracer } from './open-telemetry.ts';

/**
 * The key of the global variable in which every copy of `@opentelemetry/api` 1.x stores the program's setup.
 */
const GLOBAL_API_KEY = Symbol.for('opentelemetry.js.api.1');

/** Returns the program's copy of `@opentelemetry/api`, or null if it is not installed. */
export function openTelemetryApi(): OpenTelemetryApi | null {
  try {
    // Bundlers must not see this dependency, which is optional. In a CommonJS bundle, `import.meta` is empty.
    const load = process.getBuiltinModule('node:module').createRequire(import.meta.url ?? process.argv[1]);
    return load('@opentelemetry/api') as OpenTelemetryApi;
  } catch {
    return null;
  }
}

/**
 * Returns the telemetry that this process was started with, for example by `NODE_OPTIONS=--import=…`; null if
 * there is none.
 */
export function openTelemetryOfProcess(): {
  readonly meter: OpenTelemetryMeter;
  readonly tracer: OpenTelemetryTracer | null;
} | null {
  // Load the package only if the process has set up OpenTelemetry, because loading takes a twentieth of a
  // node's startup time.
  const api = GLOBAL_API_KEY in globalThis ? openTelemetryApi() : null;
  if (api === null) return null;
  const provider = api.trace.getTracerProvider();
  // A proxy provider returns no tracer until it has a delegate.
  const tracer =
    provider.getDelegateTracer === undefined
      ? provider.getTracer('smalti', VERSION)
      : provider.getDelegateTracer('smalti', VERSION);
  return { meter: api.metrics.getMeter('smalti', VERSION), tracer: tracer ?? null };
}
