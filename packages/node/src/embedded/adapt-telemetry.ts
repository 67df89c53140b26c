import type { GroupMeter, GroupStatusSource } from '@smalti/raft';
import { withInternals } from '@smalti/raft/internal';
import { allMetrics, histogramBounds } from '../metrics/all-metrics.ts';
import { measure, NodeMetrics } from '../metrics/node-metrics.ts';
import { Recorder } from '../metrics/recorder.ts';
import { broadcastEvents } from '../runtime/broadcast-events.ts';
import { OnlineTracker } from '../runtime/online-tracker.ts';
import type { KvTracer } from '../service/node-service.ts';
import { VERSION } from '../service/version.ts';
import { CommandTracer } from '../telemetry/command-tracer.ts';
import type { OpenTelemetryMeter, OpenTelemetryTracer } from '../telemetry/open-telemetry.ts';
import { type MetricsSource, reportMetrics } from '../telemetry/report-metrics.ts';

const GROUP_METRICS = allMetrics.filter((metric) => metric.isOfGroup);
const NODE_METRICS = allMetrics.filter((metric) => !metric.isOfGroup);

/**
 * Adapts an OpenTelemetry meter for a node that a program creates with `createNode`. The meter receives the
 * same metrics as with `openSmalti`, except those of the servers and their state machine. The metrics of a
 * group carry the group's id in the attribute `group`.
 *
 * @param meter a `Meter` of `@opentelemetry/api`.
 *
 * @example
 * ```ts
 * import { metrics } from '@opentelemetry/api';
 * import { nodePlatform } from '@smalti/platform-node';
 * import { adaptMeter } from '@smalti/node';
 *
 * export const platform = nodePlatform({ meter: adaptMeter(metrics.getMeter('shop')) });
 * ```
 */
export function adaptMeter(meter: OpenTelemetryMeter): GroupMeter {
  return new NodeRecorder(meter);
}

/**
 * Adapts an OpenTelemetry tracer. Each call that the program wraps in `ofProgram` gets a span that records
 * its outcome.
 *
 * @param tracer a `Tracer` of `@opentelemetry/api`.
 * @param node the name of the node.
 *
 * @example
 * ```ts
 * import { trace } from '@opentelemetry/api';
 * import type { Group } from '@smalti/raft';
 * import { adaptTracer } from '@smalti/node';
 *
 * export async function greet(group: Group<string, string, string>, guest: string): Promise<string> {
 *   const tracer = adaptTracer(trace.getTracer('shop'), group.status().id);
 *   return (await tracer.ofProgram('greet', () => group.execute(guest))).result;
 * }
 * ```
 */
export function adaptTracer(tracer: OpenTelemetryTracer, node: string): Pick<KvTracer, 'ofProgram'> {
  return new CommandTracer(tracer, null, node);
}

/**
 * Aggregates the measurements of a node's components, and reads the status of its groups whenever metrics are
 * collected.
 */
class NodeRecorder extends Recorder implements GroupMeter {
  readonly #groups = new Map<GroupStatusSource, NodeMetrics>();

  constructor(meter: OpenTelemetryMeter) {
    super(histogramBounds);
    // The callback stays registered for the meter's lifetime, and reports nothing while there is no group.
    reportMetrics(meter, allMetrics, () => this.#collectSources());
  }

  joined(group: GroupStatusSource): void {
    const online = new OnlineTracker(group, () => {});
    const metrics = new NodeMetrics({
      node: { id: group.status().id, version: VERSION },
      group: withInternals(group),
      get online() {
        return online.online;
      },
    });
    this.#groups.set(group, metrics);
    void broadcastEvents(group.events(), [metrics]).finally(() => this.#groups.delete(group));
  }

  #collectSources(): readonly MetricsSource[] {
    const [first] = this.#groups.values();
    if (first === undefined) return [];
    const { node } = first;
    const service = { node: { id: node, version: VERSION }, group: null, online: false };
    const measured = measure(NODE_METRICS, { service, status: null, told: this, now: 0 });
    const groups = [...this.#groups].map(([group, metrics]) => ({
      attributes: { node, group: group.status().group },
      measured: metrics.read(GROUP_METRICS),
    }));
    return [{ attributes: { node }, measured }, ...groups];
  }
}
