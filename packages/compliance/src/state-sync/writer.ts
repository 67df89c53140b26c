import type { SmaltiError } from '@smalti/core';
import type { SyncCluster } from './cluster.ts';

/** The number of commands in flight at a time. */
const MAX_COMMANDS_IN_FLIGHT = 200;
/** The default pause between two background commands, in virtual milliseconds. */
const PAUSE_MS = 20;

/** Writes unique commands, and tracks which were acknowledged. */
export class Writer {
  readonly #cluster: SyncCluster;
  readonly #acknowledged = new Set<number>();
  #lastNumber = 0;
  #isRunning = false;

  constructor(cluster: SyncCluster) {
    this.#cluster = cluster;
  }

  /** The number of acknowledged commands. */
  get acknowledged(): number {
    return this.#acknowledged.size;
  }

  /** Writes `count` commands of `bytes` bytes through the leader, and waits until they are applied. */
  async write(count: number, bytes: number): Promise<void> {
    for (let left = count; left > 0; left -= MAX_COMMANDS_IN_FLIGHT) {
      const leader = await this.#cluster.untilLeader();
      const calls = Array.from({ length: Math.min(left, MAX_COMMANDS_IN_FLIGHT) }, async () => {
        const number = this.#nextNumber();
        await leader.group.execute({ number, bytes }, { timeoutMs: 60_000 });
        this.#acknowledged.add(number);
      });
      await this.#cluster.sim.complete(Promise.all(calls), 120_000);
    }
  }

  /** Writes commands one after another through the current leader, until `stop` is called. */
  start(bytes: number, pauseMs = PAUSE_MS): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#scheduleWrite(bytes, pauseMs);
  }

  stop(): void {
    this.#isRunning = false;
  }

  /**
   * Returns any problems with the commands that the running nodes have applied. All nodes must have applied
   * the same commands.
   */
  problems(): string[] {
    const problems: string[] = [];
    const [first, ...others] = this.#cluster.running;
    for (const { id, machine } of others) {
      if (String(machine.numbers) !== String(first?.machine.numbers)) {
        problems.push(
          `${id} holds ${machine.numbers.length} commands, which differ from those of ${first?.id}`,
        );
      }
    }
    const held = new Set(first?.machine.numbers);
    if (held.size !== first?.machine.numbers.length) problems.push('a command was applied twice');
    const lost = [...this.#acknowledged].filter((number) => !held.has(number));
    if (lost.length > 0)
      problems.push(`${lost.length} acknowledged commands are lost, starting with ${lost[0]}`);
    return problems;
  }

  #nextNumber(): number {
    this.#lastNumber += 1;
    return this.#lastNumber;
  }

  #scheduleWrite(bytes: number, pauseMs: number): void {
    this.#cluster.sim.schedule(pauseMs, 'write', () => {
      if (!this.#isRunning) return;
      const { leader } = this.#cluster;
      const number = this.#nextNumber();
      leader?.group.submit(
        { number, bytes },
        (error: SmaltiError | null) => {
          if (error === null) this.#acknowledged.add(number);
        },
        { timeoutMs: 2000 },
      );
      this.#scheduleWrite(bytes, pauseMs);
    });
  }
}
