import type {
  Cursor,
  Index,
  PeerId,
  ProviderPoll,
  Settled,
  Snapshot,
  SyncContext,
  SyncProvider,
  SyncProviderContext,
} from '@smalti/core';
import { wrongResult } from '@smalti/core/internal';
import { type AnyStrategy, type ChildMessage, type Machine, requireSync, warnOfFailure } from './child.ts';
import { childContext, parseTag } from './child-context.ts';

type Context = SyncProviderContext<Machine, ChildMessage>;
type AnyProvider = SyncProvider<Machine, unknown>;

/**
 * Runs the providers of all children. If one throws, the others are still called before the error is
 * rethrown.
 */
export class AutoSyncProvider implements SyncProvider<Machine, ChildMessage> {
  readonly #strategies: readonly AnyStrategy[];
  readonly #providers: readonly AnyProvider[];
  /**
   * This hook is defined only if a child provider defines it, because the runtime calls the hook for every
   * batch of commands.
   */
  readonly committed?: (at: Cursor, outer: Context) => void;
  readonly #lifecycle = { over: false, installing: false };
  #cachedContexts: { readonly outer: Context; readonly contexts: readonly never[] } | null = null;

  constructor(strategies: readonly AnyStrategy[], outer: SyncContext<Machine, ChildMessage>) {
    this.#strategies = strategies;
    this.#providers = strategies.map((strategy, i) => {
      const cx = this.#getChildContexts(outer as Context)[i] as never;
      const provider = requireSync(strategy, 'createProvider', strategy.createProvider(cx));
      if (typeof provider === 'object' && provider !== null) return provider;
      throw wrongResult(`createProvider of ${strategy.name}`, provider, 'a provider');
    });
    if (this.#providers.some((provider) => provider.committed !== undefined)) {
      this.committed = (at, outer) =>
        void this.#callEach(outer, 'committed', (provider, cx) => provider.committed?.(at, cx));
    }
  }

  poll(outer: Context): ProviderPoll {
    const answers = this.#callEach(outer, 'poll', (provider, cx) => provider.poll?.(cx) ?? 'pending');
    if (answers.includes('again')) return 'again';
    this.#check('poll', answers, "'pending' or 'again'", (answer) => answer === 'pending');
    return 'pending';
  }

  receive({ child, message }: ChildMessage, sender: PeerId, outer: Context): boolean {
    const cx = this.#getChildContexts(outer)[child] as never;
    return (
      requireSync(this.#strategies[child], 'receive', this.#providers[child]?.receive(message, sender, cx)) ??
      false
    );
  }

  /** Returns the lowest of the children's log compaction limits, or null if no child sets a limit. */
  safeToPrunePrefix(outer: Context): Index | null {
    const words = this.#callEach(
      outer,
      'safeToPrunePrefix',
      (provider, cx) => provider.safeToPrunePrefix?.(cx) ?? null,
    );
    this.#check(
      'safeToPrunePrefix',
      words,
      'an index or null',
      (word) => word === null || (typeof word === 'number' && word >= 0),
    );
    const bounds = words.filter((word) => word !== null);
    return bounds.length === 0 ? null : (Math.min(...bounds) as Index);
  }

  marker(bytes: Uint8Array, at: Cursor, snapshot: Snapshot | null, outer: Context): void {
    const child = bytes[0] ?? -1;
    const cx = this.#getChildContexts(outer)[child] as never;
    requireSync(
      this.#strategies[child],
      'marker',
      this.#providers[child]?.marker?.(bytes.subarray(1), at, snapshot, cx),
    );
  }

  completed(tag: string, outcome: Settled, outer: Context): void {
    const { child, own } = parseTag(tag);
    const cx = this.#getChildContexts(outer)[child] as never;
    const [strategy, provider] = [this.#strategies[child], this.#providers[child]];
    if (provider?.completed === undefined) warnOfFailure(strategy, own, outcome, outer.logger);
    else requireSync(strategy, 'completed', provider.completed(own, outcome, cx));
  }

  close(): void {
    this.#lifecycle.over = true;
    this.#callEach(null, 'close', (provider) => provider.close?.());
  }

  /** @throws PluginMismatch naming the first child whose answer is invalid. */
  #check<T>(method: string, answers: readonly T[], expected: string, isValid: (answer: T) => boolean): void {
    const at = answers.findIndex((answer) => !isValid(answer));
    if (at !== -1) throw wrongResult(`${method} of ${this.#strategies[at]?.name}`, answers[at], expected);
  }

  /** @param outer is null for a method that takes no context. */
  #callEach<T>(outer: Context | null, method: string, work: (provider: AnyProvider, cx: never) => T): T[] {
    const answers: T[] = [];
    const faults: unknown[] = [];
    for (const [i, provider] of this.#providers.entries()) {
      try {
        const cx = (outer && this.#getChildContexts(outer)[i]) as never;
        answers.push(requireSync(this.#strategies[i], method, work(provider, cx)));
      } catch (error) {
        faults.push(error);
      }
    }
    if (faults.length > 0) throw faults[0];
    return answers;
  }

  #getChildContexts(outer: Context): readonly never[] {
    if (this.#cachedContexts?.outer !== outer) {
      const contexts = this.#strategies.map((_, i) => childContext(outer, i, this.#lifecycle));
      this.#cachedContexts = { outer, contexts };
    }
    return this.#cachedContexts.contexts;
  }
}
