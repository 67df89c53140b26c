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
import { atOnce } from './at-once.ts';
import type { AnyStrategy, ChildMessage, Machine } from './child.ts';
import { childContext, tagOf } from './child-context.ts';

type Context = SyncProviderContext<Machine, ChildMessage>;
type AnyProvider = SyncProvider<Machine, unknown>;

/** Runs the providers of all children. If one throws, the others are still called before the error is rethrown. */
export class AutoSyncProvider implements SyncProvider<Machine, ChildMessage> {
  readonly #providers: readonly AnyProvider[];
  /** This hook is defined only if a child provider defines it, because the runtime calls the hook for every batch of commands. */
  readonly committed?: (at: Cursor, outer: Context) => void;
  readonly #life = { over: false, installing: false };
  #known: { readonly outer: Context; readonly contexts: readonly never[] } | null = null;

  constructor(strategies: readonly AnyStrategy[], outer: SyncContext<Machine, ChildMessage>) {
    this.#providers = strategies.map((strategy, i) =>
      atOnce(strategy.createProvider(this.#contexts(outer as Context, strategies.length)[i] as never)),
    );
    if (this.#providers.some((provider) => provider.committed !== undefined)) {
      this.committed = (at, outer) => void this.#each(outer, (provider, cx) => provider.committed?.(at, cx));
    }
  }

  poll(outer: Context): ProviderPoll {
    const answers = this.#each(outer, (provider, cx) => provider.poll?.(cx) ?? 'pending');
    return answers.includes('again') ? 'again' : 'pending';
  }

  receive({ child, message }: ChildMessage, sender: PeerId, outer: Context): boolean {
    const cx = this.#contexts(outer)[child] as never;
    return atOnce(this.#providers[child]?.receive(message, sender, cx)) ?? false;
  }

  /** Returns the lowest of the children's log compaction limits, or null if no child sets a limit. */
  safeToPrunePrefix(outer: Context): Index | null {
    const words = this.#each(outer, (provider, cx) => provider.safeToPrunePrefix?.(cx) ?? null);
    const bounds = words.filter((word) => word !== null);
    return bounds.length === 0 ? null : (Math.min(...bounds) as Index);
  }

  marker(bytes: Uint8Array, at: Cursor, snapshot: Snapshot | null, outer: Context): void {
    const child = bytes[0] ?? -1;
    const cx = this.#contexts(outer)[child] as never;
    atOnce(this.#providers[child]?.marker?.(bytes.subarray(1), at, snapshot, cx));
  }

  completed(tag: string, outcome: Settled, outer: Context): void {
    const { child, own } = tagOf(tag);
    const cx = this.#contexts(outer)[child] as never;
    atOnce(this.#providers[child]?.completed?.(own, outcome, cx));
  }

  close(): void {
    this.#life.over = true;
    for (const provider of this.#providers) atOnce(provider.close?.());
  }

  #each<T>(outer: Context, work: (provider: AnyProvider, cx: never) => T): T[] {
    const answers: T[] = [];
    const faults: unknown[] = [];
    for (const [i, provider] of this.#providers.entries()) {
      try {
        answers.push(atOnce(work(provider, this.#contexts(outer)[i] as never)));
      } catch (error) {
        faults.push(error);
      }
    }
    if (faults.length > 0) throw faults[0];
    return answers;
  }

  #contexts(outer: Context, count = this.#providers.length): readonly never[] {
    if (this.#known?.outer !== outer) {
      const contexts = Array.from({ length: count }, (_, i) => childContext(outer, i, this.#life));
      this.#known = { outer, contexts };
    }
    return this.#known.contexts;
  }
}
