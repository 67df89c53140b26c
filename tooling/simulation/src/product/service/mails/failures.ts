import { isDeepStrictEqual } from 'node:util';
import type { TaskFailure } from '@smalti/machine';
import { orderedInputCodec } from '@smalti/machine/internal';
import type { World } from '../../world.ts';
import { MAIL_OPTIONS } from './declaration.ts';
import type { MailRow } from './mail-row.ts';
import { UNRECOVERABLE_TEXT } from './provider.ts';

/** Matches the final failures of the action `mail` with the effects of its hook. */
export class Failures {
  /** The final failures whose hooks have not taken effect yet. */
  readonly unreported: (TaskFailure & { readonly term: number })[] = [];
  readonly #world: World;
  readonly #failedIds = new Set<string>();
  /** Has `TERM/ID` for each task whose latest attempt in that term has thrown. */
  readonly #thrown = new Set<string>();
  #lastFailureTime = 0;

  constructor(world: World) {
    this.#world = world;
  }

  recordStart(term: number, id: string): void {
    this.#thrown.delete(`${term}/${id}`);
  }

  commitClaim({ key, id, attempts }: MailRow): void {
    if (!this.unreported.some((failure) => failure.id === id)) return;
    if (attempts === 0) this.#world.count('mail retry that waits for its hook');
    else
      this.#world.fail(
        'failures-are-reported',
        `${key} is retried, although its hook has not received the failure`,
      );
  }

  recordThrow(term: number, id: string): void {
    this.#thrown.add(`${term}/${id}`);
  }

  /** Receives an entry that deletes a task and schedules no hook. */
  commitSuccess({ key, id }: MailRow, term: number): void {
    if (this.#thrown.has(`${term}/${id}`))
      this.#world.fail('failures-are-reported', `${key} has failed, but ends without a hook`);
  }

  /** @param row is null if the entry has deleted the task. */
  commitFailure(claim: MailRow, row: MailRow | null, error: string, time: number, term: number): void {
    const [world, { key, id, input }, { attempts }] = [this.#world, claim, row ?? claim];
    const isUnrecoverable = error.includes(UNRECOVERABLE_TEXT);
    const actual = row === null ? 'is deleted' : row.nextAt === null ? 'stays failed' : 'stays pending';
    const isExhausted = attempts >= MAIL_OPTIONS.maxAttempts;
    const expected = isUnrecoverable ? 'is deleted' : isExhausted ? 'stays failed' : 'stays pending';
    if (actual !== expected)
      world.fail('failures-are-reported', `${key} ${actual} after attempt ${attempts}: ${error}`);
    if (actual === 'stays pending') {
      world.count('mail failure that is not final');
      return;
    }
    this.unreported.push({ key, id, input: orderedInputCodec.decode(input), error, isUnrecoverable, term });
    if (isUnrecoverable) world.count('mail that fails with an UnrecoverableError');
    else if (error.includes('recorded no result')) world.count('mail that fails with a lost last attempt');
    else world.count(`mail that fails with ${error.includes('timed out') ? 'a timeout' : 'an exception'}`);
    if (this.#failedIds.has(id)) world.count('mail that fails again after a retry');
    if (time === this.#lastFailureTime) world.count('mail that fails at the time of another');
    this.#failedIds.add(id);
    this.#lastFailureTime = time;
  }

  commitHook(received: TaskFailure, term: number): void {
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
