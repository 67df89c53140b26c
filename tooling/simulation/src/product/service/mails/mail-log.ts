import type { ApplyContext } from '@smalti/core';
import type { TaskFailure } from '@smalti/machine';
import { orderedInputCodec, orderedValueCodec } from '@smalti/machine/internal';
import type { World } from '../../world.ts';
import type { LoggedCommand } from '../ledger.ts';
import { HOOK_KEY } from './declaration.ts';
import { Failures } from './failures.ts';
import type { GiveBacks } from './give-backs.ts';
import { type MailRow, toMailRow } from './mail-row.ts';

const TASKS_PREFIX = '@tasks\0';
const READ_COMMANDS = ['queueMails', '@claim', '@defer', '@give-back', 'mail', 'bounce'];

/**
 * Reads the committed entries of the action `mail` for its checks, because no code of the application sees a
 * lost attempt. It also checks the ids that `queueMails` returns.
 */
export class MailLog {
  readonly failures: Failures;
  readonly #world: World;
  readonly #giveBacks: GiveBacks;
  readonly #commands: Parameters<MailLog['commit']>[] = [];
  /** The row that the last claim has stored under each key. */
  readonly #claims = new Map<string, MailRow>();
  /** The ids that another cluster has issued after the state from which this one continues. */
  readonly #lostIds = new Set<string>();
  #lastIndex = 0;
  #lastId = '';

  constructor(world: World, giveBacks: GiveBacks) {
    this.#world = world;
    this.#giveBacks = giveBacks;
    this.failures = new Failures(world);
  }

  /** Continues from the state that another cluster had at `index`. */
  restore(original: MailLog, index: number): void {
    for (const [command, context] of original.#commands)
      if (context.at.index <= index) this.commit(command, context);
      else for (const id of idsOf(command)) this.#lostIds.add(id);
    this.#lastIndex = index;
  }

  /** Receives each command that any replica applies. */
  commit({ name, keys = [], result }: LoggedCommand, { at, time }: Pick<ApplyContext, 'at' | 'time'>): void {
    if (at.index <= this.#lastIndex) return;
    this.#lastIndex = at.index;
    if (!READ_COMMANDS.includes(name)) return;
    this.#commands.push([
      { name, keys, result },
      { time, at: { ...at } },
    ]);
    const find = (prefix: string) => keys.find(([key]) => key.startsWith(prefix)) ?? [];
    const [mailKey, storedMail] = find(`${TASKS_PREFIX}mail `);
    const [, storedFailure] = find(`probes\0${HOOK_KEY}`);
    if (name === 'queueMails') this.#commitIds(idsOf({ name, result }));
    else if (storedFailure !== undefined)
      this.failures.commitHook(decode(storedFailure) as TaskFailure, at.term);
    else if (mailKey !== undefined) {
      const key = mailKey.slice(TASKS_PREFIX.length);
      const row = storedMail === undefined ? null : toMailRow(key, decode(storedMail));
      const claim = this.#claims.get(key) as MailRow;
      if (name === '@claim') {
        this.#claims.set(key, row as MailRow);
        this.failures.commitClaim(row as MailRow);
      } else if (name === '@defer') this.#world.count('mail claim that is refunded');
      else if (name === '@give-back') this.#giveBacks.commitGiveBack(claim, row, time);
      else {
        this.#giveBacks.commitResult(claim, row, at.term);
        const [, storedHook] = find(`${TASKS_PREFIX}@failure/`);
        // Without its own row, a failed task has left its error only in the input of its hook.
        const error = row === null ? storedHook && errorOfHook(storedHook) : row.error;
        if (error != null) this.failures.commitFailure(claim, row, error, time, at.term);
        else if (row === null) this.failures.commitSuccess(claim, at.term);
      }
    }
  }

  #commitIds(ids: readonly string[]): void {
    for (const id of ids) {
      if (id <= this.#lastId) this.#world.fail('ids-are-unique', `the id ${id} follows ${this.#lastId}`);
      if (this.#lostIds.has(id)) this.#world.fail('ids-are-unique', `the id ${id} repeats after a restore`);
      this.#lastId = id;
      this.#world.count('mail id');
    }
  }
}

function idsOf({ name, result }: LoggedCommand): readonly string[] {
  return name === 'queueMails' ? ((result ?? []) as string[]) : [];
}

function decode(stored: string): unknown {
  return orderedValueCodec.decode(Buffer.from(stored, 'latin1'));
}

function errorOfHook(stored: string): string {
  return (orderedInputCodec.decode(toMailRow('', decode(stored)).input) as TaskFailure).error;
}
