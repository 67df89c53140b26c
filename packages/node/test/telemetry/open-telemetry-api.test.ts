import { type Meter, metrics, type Tracer, trace } from '@opentelemetry/api';
import { afterEach, describe, expect, it } from 'vitest';
import { openTelemetryOfProcess } from '../../src/telemetry/open-telemetry-api.ts';

const meter = {} as Meter;
const tracer = {} as Tracer;

describe('the OpenTelemetry of a process', () => {
  afterEach(() => {
    metrics.disable();
    trace.disable();
    Reflect.deleteProperty(globalThis, Symbol.for('opentelemetry.js.api.1'));
  });

  it('is null if the program has set up nothing', () => {
    expect(openTelemetryOfProcess()).toBeNull();
  });

  it('has the meter that the program has set up', () => {
    metrics.setGlobalMeterProvider({ getMeter: () => meter });
    expect(openTelemetryOfProcess()?.meter).toBe(meter);
    expect(openTelemetryOfProcess()?.tracer).toBeNull();
  });

  it('has the tracer that the program has set up', () => {
    trace.setGlobalTracerProvider({ getTracer: () => tracer });
    expect(openTelemetryOfProcess()?.tracer).toBe(tracer);
  });
});
