import type { World } from '../../world.ts';
import { MAIL_OPTIONS } from './declaration.ts';
import type { MailRow } from './mail-row.ts';

export const GIVE_BACK_MS = 2_500;

/** Matches the attempts that have called `giveBack` with the entries that end them. */
export class GiveBacks {
  readonly #world: World;
  /** Has `TERM/ID` for each task whose latest attempt in that term has called `giveBack`. */
  readonly #calls = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  recordStart(term: number, id: string): void {
    this.#calls.delete(`${term}/${id}`);
  }

  recordCall(term: number, id: string): void {
    this.#calls.add(`${term}/${id}`);
  }

  /** @param row is null if the entry has deleted the task. */
  commitGiveBack({ key, attempts }: MailRow, row: MailRow | null, time: number): void {
    const waitMs = (row?.nextAt ?? time) - time;
    if (row?.attempts !== attempts - 1)
      this.#world.fail('actions-give-back', `${key} has used its attempt ${attempts}`);
    if (waitMs < GIVE_BACK_MS) this.#world.fail('actions-give-back', `${key} waits only ${waitMs} ms`);
    if (attempts === MAIL_OPTIONS.maxAttempts) this.#world.count('mail whose last attempt is given back');
  }

  /** Receives the entry of a success or a failure. */
  commitResult({ key, id }: MailRow, row: MailRow | null, term: number): void {
    if (this.#calls.has(`${term}/${id}`) && !row?.error?.includes('recorded no result'))
      this.#world.fail('actions-give-back', `${key} was given back, but its attempt has a result`);
  }
}
