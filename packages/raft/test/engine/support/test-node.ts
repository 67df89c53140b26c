import type { Entry, Index, MemberKey } from '@smalti/core';
import { Engine } from '../../../src/engine/engine.ts';
import type { Effect, Input } from '../../../src/engine/io.ts';
import type { EngineOptions, Recovered } from '../../../src/engine/state/core.ts';
import type { Fetcher } from './fetcher.ts';
import { key } from './members.ts';
import type { TestDisk } from './test-disk.ts';

/** An engine's inputs and outputs, sufficient to replay it. */
export interface Recording {
  readonly options: EngineOptions;
  readonly recovered: Recovered;
  readonly begun: number;
  readonly steps: { now: number; wall: number; input: Input; effects: readonly Effect[]; deadline: number }[];
}

/** One node of a test cluster: a disk that survives crashes, and the engine of the current boot. */
export class TestNode {
  readonly name: string;
  readonly disk: TestDisk;
  key: MemberKey;
  engine: Engine;
  recording: Recording;
  alive = true;
  paused = false;
  /** Counts the starts of the process. */
  boot = 1;
  /** The offset of this node's clock from the cluster's. */
  offset = 0;
  /** If set, the node's clock is frozen at this time. */
  frozenAt: number | null = null;
  /** The node's clock, which never goes back. */
  clock = 0;
  /** The highest index that this boot has reported as committed. */
  committed: Index;
  readonly ready = new Map<number, { index: Index; stamp: number }>();
  readonly failed = new Set<number>();
  readonly proposed: Entry[] = [];
  readonly notes: string[] = [];
  /** One fetcher for each sync session so far. */
  readonly fetchers: Fetcher[] = [];
  /** Inputs that arrive while the process is paused. */
  readonly waiting: (() => void)[] = [];
  refused = 0;
  reads = 0;
  readonly #createOptions: (key: MemberKey, boot: number) => EngineOptions;

  constructor(name: string, disk: TestDisk, options: (key: MemberKey, boot: number) => EngineOptions) {
    this.name = name;
    this.disk = disk;
    this.key = key(name);
    this.#createOptions = options;
    this.recording = this.#beginRecording();
    this.engine = this.#createEngine();
    this.committed = this.engine.commit;
  }

  /** Restarts the node from its disk. */
  restart(): void {
    this.alive = true;
    this.paused = false;
    this.boot += 1;
    this.reads = 0;
    this.ready.clear();
    this.failed.clear();
    this.waiting.length = 0;
    this.recording = this.#beginRecording();
    this.engine = this.#createEngine();
    this.committed = this.engine.commit;
  }

  #beginRecording(): Recording {
    const { disk } = this;
    const lastStamp = disk.durable.at(-1)?.stamp ?? 0;
    const recovered = { hardState: disk.hardState, shape: disk.shape, lastStamp };
    return { options: this.#createOptions(this.key, this.boot), recovered, begun: this.clock, steps: [] };
  }

  #createEngine(): Engine {
    const { options, recovered, begun } = this.recording;
    return new Engine(options, recovered, begun);
  }
}
