import type { Meter } from '@smalti/core';
import { performance } from '@smalti/platform-node/internal';
import type { GroupEvent } from '@smalti/raft';
import type { KvMetrics } from '../service/node-service.ts';
import { allMetrics, histogramBounds, workersMetric } from './all-metrics.ts';
import { type Measured, type Metric, toSamples } from './metric.ts';
import { prometheusText } from './prometheus-text.ts';
import { Recorder } from './recorder.ts';
import type { MeasuredNode, Sources } from './sources.ts';
import { collectWorkers } from './work-samples.ts';

/** Reads the metrics from their sources. */
export function measure(metrics: readonly Metric[], from: Sources): readonly Measured[] {
  return metrics.map((metric) =>
    metric.kind === 'histogram'
      ? { metric, samples: [], distribution: metric.read(from) }
      : { metric, samples: toSamples(metric.read(from)), distribution: null },
  );
}

/**
 * The metrics of a node. Components report events as they happen, and everything else is read when the
 * metrics are collected.
 */
export class NodeMetrics implements KvMetrics {
  /** The definitions of all metrics. */
  readonly all: readonly Metric[] = allMetrics;
  readonly #service: MeasuredNode;
  readonly #recorder: Recorder;
  readonly #now: () => number;

  constructor(service: MeasuredNode, now: () => number = () => performance.now()) {
    this.#service = service;
    this.#now = now;
    this.#recorder = new Recorder(histogramBounds, (name, ms, times) => {
      if (name === 'group.command_ms') service.times?.took(ms, times);
    });
    this.#recorder.gauge('checkpoint.agreed_at', now());
  }

  /** The node's id, which labels each of its metrics. */
  get node(): string {
    return this.#service.node.id;
  }

  get meter(): Meter {
    return this.#recorder;
  }

  /** Counts a group event. */
  heard(event: GroupEvent): void {
    const { meter } = this;
    if (event.type === 'role' && event.role === 'candidate') meter.count('elections');
    else if (event.type === 'leader' && event.leader !== null) meter.count('leader.changes');
    else if (event.type === 'checkpoint') {
      meter.count('checkpoints', 1, { outcome: event.stage });
      if (event.stage === 'agreed') meter.gauge('checkpoint.agreed_at', this.#now());
    }
  }

  /**
   * Reads the current values of the given metrics; by default, of all. The numbers of workers are absent,
   * because they need the peers.
   */
  read(metrics: readonly Metric[] = allMetrics): readonly Measured[] {
    return measure(metrics, this.#sources());
  }

  /** Reads all metrics. The numbers of workers follow in `late`, once the peers have answered. */
  collect(): { readonly measured: readonly Measured[]; readonly late: Promise<readonly Measured[]> } {
    const from = this.#sources();
    return {
      measured: measure(allMetrics, from),
      late: collectWorkers(from).then(() => measure([workersMetric], from)),
    };
  }

  async text(): Promise<string> {
    const { measured, late } = this.collect();
    return await prometheusText(this.node, [
      ...measured.filter(({ metric }) => metric !== workersMetric),
      ...(await late),
    ]);
  }

  #sources(): Sources {
    const service = this.#service;
    return { service, status: service.group?.status() ?? null, told: this.#recorder, now: this.#now() };
  }
}
