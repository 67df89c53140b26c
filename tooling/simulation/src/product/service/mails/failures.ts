import { isDeepStrictEqual } from 'node:util';
import type { ApplyContext } from '@smalti/core';
import type { TaskFailure } from '@smalti/machine';
import { orderedInputCodec, orderedValueCodec } from '@smalti/machine/internal';
import type { World } from '../../world.ts';
import type { LoggedKeys } from '../occurrences.ts';
import { HOOK_KEY, MAIL_OPTIONS } from './declaration.ts';
import { UNRECOVERABLE_TEXT } from './provider.ts';

const TASKS_PREFIX = '@tasks\0';

type TaskRow = [
  id: string,
  name: string,
  input: Uint8Array,
  dueAt: number,
  nextAt: number | null,
  attempts: number,
  error: string | null,
];

/**
 * Matches the final failures of the action `mail` with the effects of its hook. It reads both in the log,
 * because no code of the application sees a lost attempt. It ignores the hook's own tasks.
 */
export class Failures {
  /** The final failures whose hooks have not taken effect yet. */
  readonly unreported: (TaskFailure & { readonly term: number })[] = [];
  readonly #world: World;
  readonly #commands: Parameters<Failures['commit']>[] = [];
  readonly #failedIds = new Set<string>();
  #lastIndex = 0;
  #lastFailureTime = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Continues from the state that another cluster had at `index`. */
  restore(original: Failures, index: number): void {
    for (const [command, context] of original.#commands)
      if (context.at.index <= index) this.commit(command, context);
    this.#lastIndex = index;
  }

  /** Receives each command that any replica applies. */
  commit({ name, keys = [] }: LoggedKeys, { at, time }: Pick<ApplyContext, 'at' | 'time'>): void {
    if (at.index <= this.#lastIndex) return;
    this.#lastIndex = at.index;
    if (!['mail', 'bounce', '@defer'].includes(name)) return;
    this.#commands.push([
      { name, keys },
      { time, at: { ...at } },
    ]);
    for (const [key, stored] of keys) {
      if (stored === undefined) continue;
      const decode = () => orderedValueCodec.decode(Buffer.from(stored, 'latin1'));
      if (key === `probes\0${HOOK_KEY}`) this.#commitHook(decode() as TaskFailure, at.term);
      else if (!key.startsWith(`${TASKS_PREFIX}mail `)) continue;
      else if (name === '@defer') this.#world.count('mail claim that is refunded');
      else this.#commitFailure(key.slice(TASKS_PREFIX.length), decode() as TaskRow, time, at.term);
    }
  }

  #commitFailure(key: string, row: TaskRow, time: number, term: number): void {
    const [world, [id, , input, , nextAt, attempts]] = [this.#world, row];
    const error = row[6] ?? '';
    const isUnrecoverable = error.includes(UNRECOVERABLE_TEXT);
    const isFinal = nextAt === null;
    if (isFinal !== (isUnrecoverable || attempts >= MAIL_OPTIONS.maxAttempts)) {
      const text = `${key} ${isFinal ? 'fails for good' : 'stays pending'} after attempt ${attempts}: ${error}`;
      world.fail('failures-are-reported', text);
    }
    if (!isFinal) {
      world.count('mail failure that is not final');
      return;
    }
    this.unreported.push({ key, id, input: orderedInputCodec.decode(input), error, term });
    if (isUnrecoverable) world.count('mail that fails with an UnrecoverableError');
    else if (error.includes('recorded no result')) world.count('mail that fails with a lost last attempt');
    else world.count(`mail that fails with ${error.includes('timed out') ? 'a timeout' : 'an exception'}`);
    if (this.#failedIds.has(id)) world.count('mail that fails again after a retry');
    if (time === this.#lastFailureTime) world.count('mail that fails at the time of another');
    this.#failedIds.add(id);
    this.#lastFailureTime = time;
  }

  #commitHook(received: TaskFailure, term: number): void {
    const place = this.unreported.findIndex(({ term: _, ...failure }) =>
      isDeepStrictEqual(failure, received),
    );
    if (place < 0) {
      const text = `the hook has received ${JSON.stringify(received)}, which is no final failure, or was reported before`;
      this.#world.fail('failures-are-reported', text);
      return;
    }
    const [failure] = this.unreported.splice(place, 1);
    this.#world.count(failure?.term === term ? 'mail hook' : 'mail hook on a later leader');
  }
}
