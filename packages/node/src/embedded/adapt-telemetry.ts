import type { GroupMeter, MeasuredGroup } from '@smalti/raft';
import { allMetrics, keptDistributions, measure, NodeMetrics, Recorder } from '../metrics/index.ts';
import { OnlineTracker, tellAll } from '../node/index.ts';
import type { KvTracer } from '../service/index.ts';
import {
  CommandTracer,
  type OpenTelemetryMeter,
  type OpenTelemetryTracer,
  reportMetrics,
  type Told,
} from '../telemetry/index.ts';
import { VERSION } from '../version.ts';

const OF_GROUPS = allMetrics.filter((metric) => metric.isOfGroup);
const OF_NODE = allMetrics.filter((metric) => !metric.isOfGroup);

/**
 * The port to metrics for a node that a program makes with `createNode`: OpenTelemetry gets what it gets of `openSmalti`, but for what only
 * servers and their state machine have. What is of a group has its id as the attribute `group`.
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
  return new ReportedNode(meter);
}

/**
 * Makes a span of each call of a program that is done by `ofProgram`, with what became of it.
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

/** Adds up what the parts of a node tell, and looks at its groups, when somebody collects metrics. */
class ReportedNode extends Recorder implements GroupMeter {
  readonly #groups = new Map<MeasuredGroup, NodeMetrics>();

  constructor(meter: OpenTelemetryMeter) {
    super(keptDistributions);
    // For as long as there is that meter: nothing is told while there is no group.
    reportMetrics(meter, () => this.#look());
  }

  joined(group: MeasuredGroup): void {
    const online = new OnlineTracker(group, () => {});
    const metrics = new NodeMetrics({
      node: { id: group.status().id, version: VERSION },
      group,
      get online() {
        return online.online;
      },
    });
    this.#groups.set(group, metrics);
    void tellAll(group.events(), [metrics]).finally(() => this.#groups.delete(group));
  }

  #look(): readonly Told[] {
    const [first] = this.#groups.values();
    if (first === undefined) return [];
    const { node } = first;
    const service = { node: { id: node, version: VERSION }, group: null, online: false };
    const measured = measure(OF_NODE, { service, status: null, told: this, now: 0 });
    const groups = [...this.#groups].map(([group, metrics]) => ({
      attributes: { node, group: group.status().group },
      measured: metrics.read(OF_GROUPS),
    }));
    return [{ attributes: { node }, measured }, ...groups];
  }
}
