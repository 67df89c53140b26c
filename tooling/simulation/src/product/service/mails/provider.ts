import { UnrecoverableError } from '@smalti/collections';
import type { TestNode } from 'smalti/internal';
import type { World } from '../../world.ts';
import { EXCEPTION_TEXT } from '../definition.ts';
import { MAIL_OPTIONS, type Mail, type MailContext, type SendMail } from './declaration.ts';
import type { Failures } from './failures.ts';
import { GIVE_BACK_MS, type GiveBacks } from './give-backs.ts';

export const UNRECOVERABLE_TEXT = `${EXCEPTION_TEXT} for good`;
/** Group time never gets this far ahead, so only `runNow` starts a mail with this delay. */
export const ENDLESS_DELAY_MS = 5e11;
const RESPONSES = [
  ...(['accept', 'fail', 'hang', 'refuse'] as const).flatMap((kind) => [kind, kind]),
  'fail',
  'cancel',
  'replace',
  'give back',
] as const;

interface Start {
  /** The group time of the node that has started the attempt. */
  readonly time: number;
  readonly term: number;
  readonly isRetry: boolean;
  readonly isRunNow: boolean;
}

/**
 * Runs the attempts of the action `mail` on all nodes, and checks their rate, their concurrency and their
 * keys.
 */
export class Provider {
  /** True once every attempt succeeds. */
  isHealthy = false;
  readonly #world: World;
  readonly #giveBacks: GiveBacks;
  readonly #failures: Failures;
  /** Holds all starts, in the order of their times. */
  readonly #starts: Start[] = [];
  #response = { drawnAt: -1, kind: 'accept' as (typeof RESPONSES)[number], delayMs: 0 };

  constructor(world: World, giveBacks: GiveBacks, failures: Failures) {
    this.#world = world;
    this.#giveBacks = giveBacks;
    this.#failures = failures;
  }

  /** Returns the action's function for the next process of a node. */
  connect(node: TestNode): SendMail {
    const world = this.#world;
    const running = new Map<AbortSignal, string>();
    return async (mail, context) => {
      this.#recordStart(node, mail, context);
      running.set(context.signal, mail.key);
      // An attempt ends with its timeout or its leader's term, even if its code goes on.
      const keys = [...running].filter(([{ aborted }]) => !aborted).map(([, key]) => key);
      const count = keys.length;
      if (new Set(keys).size < count)
        world.fail('one-attempt-for-each-key', `${node.id} runs two attempts of ${mail.key} at once`);
      if (count > MAIL_OPTIONS.concurrency)
        world.fail('actions-keep-limits', `${node.id} runs ${count} attempts at once`);
      if (count === MAIL_OPTIONS.concurrency) world.count('mail that fills the concurrency');
      await this.#respond(node, mail, context).finally(() => running.delete(context.signal));
    };
  }

  #recordStart({ id, process }: TestNode, { key, delayMs }: Mail, { attempt }: MailContext): void {
    const [world, starts, { limit, windowMs }] = [this.#world, this.#starts, MAIL_OPTIONS.rateLimit];
    const group = process?.member.group;
    if (group?.time == null) {
      world.fail('actions-keep-limits', `${id} starts ${key} without a group time`);
      return;
    }
    const { time } = group;
    world.note(id, `starts attempt ${attempt} of ${key} at the group time ${time}`);
    const [isRetry, isRunNow] = [attempt > 1, attempt === 1 && delayMs === ENDLESS_DELAY_MS];
    // The time of a deposed leader can be behind that of its successor.
    const place = starts.findLastIndex((each) => each.time <= time) + 1;
    starts.splice(place, 0, { time, term: group.status().term, isRetry, isRunNow });
    for (const { time: end } of starts.slice(place, place + limit + 1)) {
      const window = starts.filter((each) => each.time > end - windowMs && each.time <= end);
      if (window.length > limit) {
        const times = window.map((each) => `${each.time - end} ms in term ${each.term}`).join(', ');
        world.fail('actions-keep-limits', `${window.length} attempts start in one window: at ${times}`);
      }
      if (window.length < limit) continue;
      if (window.some((each) => each.isRetry)) world.count('mail window that is full with a retry');
      if (window.some((each) => each.isRunNow)) world.count('mail window that is full with runNow');
      if (window.some(({ term }) => term !== window[0]?.term))
        world.count('mail window that is full across a failover');
    }
  }

  async #respond({ host, process }: TestNode, { key }: Mail, context: MailContext): Promise<void> {
    const [{ random, sim }, { id, commands, signal, giveBack }] = [this.#world, context];
    const term = process?.member.group.status().term ?? 0;
    this.#giveBacks.recordStart(term, id);
    this.#failures.recordStart(term, id);
    if (this.isHealthy) return;
    // Attempts that start together end together, so that one round records several failures.
    if (this.#response.drawnAt !== sim.now)
      this.#response = { drawnAt: sim.now, kind: random.pick(RESPONSES), delayMs: random.between(0, 1_000) };
    const { kind, delayMs } = this.#response;
    if (kind === 'replace' && (await commands.queueMails([{ key, delayMs: 0 }]).catch(() => false)))
      this.#world.count('mail that is replaced while it runs');
    await new Promise<void>((resolve) => {
      if (kind === 'hang') signal.addEventListener('abort', () => resolve());
      else host.process.post(delayMs, 'mail', resolve);
    });
    if (kind === 'give back' && !signal.aborted) {
      giveBack(GIVE_BACK_MS);
      this.#giveBacks.recordCall(term, id);
    }
    if (kind === 'cancel' && (await commands.cancelMail(key).catch(() => false)))
      this.#world.count('mail that fails after its cancellation');
    if (kind !== 'fail' && kind !== 'refuse' && kind !== 'cancel') return;
    // An aborted attempt has no result, and its successor may be running.
    if (!signal.aborted) this.#failures.recordThrow(term, id);
    throw kind === 'fail' ? new Error(EXCEPTION_TEXT) : new UnrecoverableError(UNRECOVERABLE_TEXT);
  }
}
