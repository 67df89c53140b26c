import { type KvCommand, type KvContext, KvMachine, type KvResult } from '@smalti/collections';

/** What is wrong is told here. */
export type Tell = (problem: string) => void;

/** A holder, as the log has it. */
interface Entry {
  readonly token: number;
  /** In group time. */
  readonly until: number;
}

/**
 * A machine whose answers are compared with books of its own: by group time alone there are never more holders than permits, tokens
 * rise, and a transaction takes place if its token is that of a holder, and else not.
 */
export class BookedMachine extends KvMachine {
  readonly #tell: Tell;
  readonly #heard: (time: number) => void;
  readonly #holders = new Map<string, Entry>();
  #last = 0;

  /** @param heard is told of group time. */
  constructor(tell: Tell, heard: (time: number) => void) {
    super();
    this.#tell = tell;
    this.#heard = heard;
  }

  override apply(command: KvCommand, context: KvContext): KvResult {
    const result = super.apply(command, context);
    this.#pass(context.time);
    if (command.op === 'acquire' || command.op === 'lock') this.#acquired(command, result, context.time);
    else if (command.op === 'release' || command.op === 'abandon') this.#holders.delete(command.holder);
    else if (command.op === 'transaction') this.#written(command, result);
    return result;
  }

  override tick(context: KvContext): void {
    super.tick(context);
    this.#pass(context.time);
  }

  #pass(time: number): void {
    this.#heard(time);
    for (const [holder, { until }] of this.#holders) if (until <= time) this.#holders.delete(holder);
  }

  #acquired(
    { holder, permits, ttl }: Extract<KvCommand, { op: 'acquire' | 'lock' }>,
    result: KvResult,
    time: number,
  ): void {
    if (result.kind !== 'integer') return;
    const token = Number(result.value);
    const before = this.#holders.get(holder);
    if (before !== undefined && before.token !== token)
      this.#tell(`the token of a holder became another one`);
    if (before === undefined && token <= this.#last) this.#tell(`token ${token} came after ${this.#last}`);
    this.#last = Math.max(this.#last, token);
    this.#holders.set(holder, { token, until: time + Number(ttl) });
    if (this.#holders.size > permits) this.#tell(`${this.#holders.size} hold ${permits} permits`);
  }

  #written({ conditions }: Extract<KvCommand, { op: 'transaction' }>, result: KvResult): void {
    for (const condition of conditions) {
      if (!('token' in condition)) continue;
      const isHolder = this.#holders.get(condition.member)?.token === condition.token;
      if (isHolder !== (result.kind === 'results'))
        this.#tell(`a transaction of ${isHolder ? 'the' : 'no'} holder gave ${result.kind}`);
    }
  }
}
