import type { ApplyContext } from '@smalti/core';
import { orderedValueCodec } from '@smalti/machine/internal';
import { MAX_RECOVERY_MS, type World } from '../world.ts';
import type { ServiceApi } from './api.ts';

const ROW_KEY = '@repeat\0tick';
const TASK_PREFIX = '@tasks\0@repeat/tick/';
/** No edition has a longer period. */
const MAX_PERIOD_MS = 10_000;
/** Occurrences may repeat after the clocks were set back by more than this. */
const LARGE_CORRECTION_MS = 3 * 3_600_000;

export interface LoggedKeys {
  readonly name: string;
  readonly keys?: readonly (readonly [key: string, value: string | undefined])[];
}

/**
 * Checks the repeating task `tick`. It reads the keys in the log, because a handler does not know its
 * occurrence.
 */
export class Occurrences {
  readonly #world: World;
  readonly #plans: Parameters<Occurrences['commit']>[] = [];
  /** The newest occurrence that has become a task, in calendar time. */
  #newest = 0;
  #leadMs = 0;
  #spec: string | undefined;
  #term = 0;
  #hasFailed = false;

  constructor(world: World) {
    this.#world = world;
  }

  /** Continues from the state that another cluster had at `index`. */
  restore(original: Occurrences, index: number): void {
    for (const [command, context] of original.#plans)
      if (context.at.index <= index) this.commit(command, context);
  }

  /** Receives each committed command once. */
  commit({ name, keys }: LoggedKeys, context: Pick<ApplyContext, 'at' | 'time'>): void {
    const [{ time }, { term }] = [context, context.at];
    const world = this.#world;
    if (name === 'tick' && keys === undefined) this.#hasFailed = true;
    const row = keys?.find(([key]) => key === ROW_KEY)?.[1];
    if (keys === undefined || row === undefined) return;
    this.#plans.push([
      { name, keys },
      { time, at: { ...context.at } },
    ]);
    const { spec, leadMs } = orderedValueCodec.decode(Buffer.from(row, 'latin1')) as {
      spec: string;
      leadMs: number;
    };
    if (leadMs - this.#leadMs > LARGE_CORRECTION_MS) this.#newest = 0;
    if (spec !== (this.#spec ?? spec)) world.count('service edited repetition');
    [this.#spec, this.#leadMs] = [spec, leadMs];
    for (const [key, value] of keys) {
      if (value === undefined || !key.startsWith(TASK_PREFIX)) continue;
      const text = key.slice(TASK_PREFIX.length);
      const at = Date.parse(text);
      if (at <= this.#newest)
        world.fail('repeating-tasks-recur', `the occurrence ${text} is planned twice, or out of order`);
      if (at > time - leadMs) world.fail('repeating-tasks-recur', `the occurrence ${text} is planned early`);
      if (this.#hasFailed) world.count('service occurrence after a failed one');
      if (this.#term !== 0 && term !== this.#term) world.count('service occurrence on a new leader');
      [this.#newest, this.#term, this.#hasFailed] = [at, term, false];
    }
  }

  /**
   * Waits until all due occurrences have run, and a leader with the declaration has planned the next one for
   * the near future.
   */
  async waitForNext({ scheduled, group }: ServiceApi, leaderRepeats: () => boolean): Promise<void> {
    const since = group.time ?? 0;
    await this.#world.eventually('repeating-tasks-recur', MAX_RECOVERY_MS, async () => {
      const ticks = (await scheduled.list({ limit: 1_000 })).filter(({ name }) => name === 'tick');
      const left = ticks.find(({ id, state, dueAt }) => id !== '' && state === 'pending' && dueAt <= since);
      if (left !== undefined) return `the occurrence ${left.key} has not run`;
      if (!leaderRepeats()) return null;
      const next = ticks.find(({ id }) => id === '');
      const newestAt = this.#newest + this.#leadMs;
      const isRecurring = next !== undefined && next.dueAt > since && next.dueAt <= newestAt + MAX_PERIOD_MS;
      return isRecurring ? null : `the repetition has stalled, with the next occurrence ${next?.key}`;
    });
  }
}
