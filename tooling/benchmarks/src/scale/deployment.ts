import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { makeScratch, removeScratch } from '../scratch.ts';
import type { EngineOptions } from './engine.ts';
import type { EngineReport, LoadFigures } from './engine-process.ts';
import { EngineWorker } from './engine-worker.ts';
import type { OperationName } from './operations.ts';

/** A chunk store collects no garbage in its first minute. */
const COLLECTION_GRACE_MS = 61_000;

interface DeploymentOptions extends Pick<EngineOptions, 'root' | 'megabytes'> {
  /** The ports of the leader and of a joining member. */
  readonly ports: readonly number[];
  /** The fraction of the grace period to wait for. */
  readonly share: number;
}

/** The processes and directories of one system: a sole voter or SQLite, and at times a member that joins. */
export class Deployment {
  readonly warnings = new Set<string>();
  leader: EngineWorker;
  readonly #options: DeploymentOptions;
  readonly #directory = makeScratch();
  #openedAt = 0;
  #joinerCount = 0;
  #seed = 0;

  constructor(options: DeploymentOptions) {
    this.#options = options;
    this.leader = this.#start('leader', { listen: this.#address(0) }, true);
  }

  /** Stores the generated documents. Call it first. */
  async fill(): Promise<void> {
    await this.leader.nextReport();
    await this.load('addJob', 1);
    await this.leader.run({ type: 'checkpoint' });
    if (this.#options.root === null) await this.restart();
    // No command has made this state, so no member may replay the log from its start.
    else await this.withoutLogTail(() => this.compactLog());
  }

  /** Makes the inputs of the following loads depend only on `name`, and not on earlier loads. */
  seedLoads(name: string): void {
    this.#seed = crc32(name);
  }

  async load(operation: OperationName, count: number): Promise<LoadFigures> {
    const { load } = await this.leader.run({ type: 'load', operation, count, seed: this.#seed++ });
    return load as LoadFigures;
  }

  /** Takes a checkpoint, and waits for the background work that follows it. */
  async settle(): Promise<void> {
    await this.leader.run({ type: 'checkpoint' });
    await this.leader.untilIdle();
  }

  async checkpointSingleChanges(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await this.load('update', 1);
      await this.settle();
    }
  }

  /** Runs `work` while the leader keeps no tail of its log, and then restores the default options. */
  async withoutLogTail<T>(work: () => Promise<T>): Promise<T> {
    await this.restart({ checkpoints: { keepBytes: 0 } });
    const result = await work();
    await this.restart({ checkpoints: {} });
    // The first checkpoint of a process walks the whole tree, which is no cost of the next step.
    await this.checkpointSingleChanges(1);
    return result;
  }

  /**
   * Compacts the whole log, within `withoutLogTail`. The log is kept back to the second-newest checkpoint, so
   * that takes two.
   */
  async compactLog(): Promise<void> {
    const { applied } = await this.leader.status();
    await this.checkpointSingleChanges(2);
    await this.leader.untilStatus(({ pruned }) => pruned >= applied);
  }

  /** Waits until the leader collects garbage, so that the cost of later writes includes it. */
  async untilCollecting(): Promise<void> {
    const { root, share } = this.#options;
    if (root === null) return;
    await sleep(Math.max(0, this.#openedAt + COLLECTION_GRACE_MS * share - performance.now()));
    await this.leader.untilIdle();
  }

  /** Kills the leader, starts it again, and returns its report after the first read. */
  async restart(member: EngineOptions['member'] = {}): Promise<EngineReport> {
    // The last report carries any stall since the previous one.
    await this.leader.run({ type: 'report' });
    await this.leader.kill();
    this.leader = this.#start('leader', { ...this.leader.options.member, ...member });
    const report = await this.leader.nextReport();
    this.#openedAt = performance.now();
    return report;
  }

  /** Turns on the archive if it is off, waits for its full copy, and returns its directory. */
  async enableArchive(): Promise<string> {
    const archive = join(this.#directory, 'archive');
    if (this.leader.options.member.archive === undefined) {
      mkdirSync(archive, { mode: 0o700 });
      await this.restart({ archive });
      await this.checkpointSingleChanges(1);
    }
    return archive;
  }

  /** Starts an observer with an empty directory, and deletes it after `work`. */
  async withJoiner<T>(work: (joiner: EngineWorker) => Promise<T>): Promise<T> {
    const joiner = this.#start(`joiner-${++this.#joinerCount}`, {
      listen: this.#address(1),
      join: [this.#address(0)],
      preference: 'observer',
    });
    try {
      return await work(joiner);
    } finally {
      await joiner.kill();
      rmSync(joiner.options.directory, { recursive: true, force: true });
    }
  }

  /** Returns the warnings since the previous call. */
  async takeWarnings(): Promise<string[]> {
    await this.leader.run({ type: 'report' });
    const warnings = [...this.warnings];
    this.warnings.clear();
    return warnings;
  }

  async close(): Promise<void> {
    await this.leader.kill();
    removeScratch(this.#directory);
  }

  #address(index: number): string {
    return `127.0.0.1:${this.#options.ports[index]}`;
  }

  #start(id: string, member: EngineOptions['member'], seeds = false): EngineWorker {
    const { root, megabytes } = this.#options;
    const directory = join(this.#directory, id);
    return new EngineWorker({ root, megabytes, directory, seeds, member: { ...member, id } }, this.warnings);
  }
}
