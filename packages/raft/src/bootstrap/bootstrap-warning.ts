import type { ClusterId } from '@smalti/core';
import { wrongResult } from '@smalti/core/internal';
import type { GroupContext } from '../context/context.ts';

/**
 * Obtains the program's warning against an empty cluster, the option `bootstrapWarning`, and logs it.
 * Bootstrap never waits for it.
 */
export class BootstrapWarning {
  readonly #fetchWarning: (() => Promise<string | null>) | undefined;
  readonly #context: Pick<GroupContext, 'note'>;
  #stage: 'idle' | 'expected' | 'over' = 'idle';
  /** The warning, once it has arrived while this node is uninitialized; otherwise null. */
  text: string | null = null;

  constructor(obtain: (() => Promise<string | null>) | undefined, context: Pick<GroupContext, 'note'>) {
    this.#fetchWarning = obtain;
    this.#context = context;
  }

  /**
   * Called whenever this node finds that only time or the operator's permission stands between it and a new
   * cluster.
   */
  onBootstrapImminent(): void {
    if (this.#stage !== 'idle') return;
    this.#stage = 'expected';
    this.#withWarning((text) => {
      if (this.#stage !== 'expected') return;
      this.text = text;
      this.#context.note('warn', `a new cluster would start empty, although ${text}`);
    });
  }

  /**
   * Called when this node belongs to a cluster.
   * @param isNew true if this node is one of its initial members.
   */
  onBootstrapped(cluster: ClusterId, isNew: boolean): void {
    this.#stage = 'over';
    if (!isNew) return;
    this.#withWarning((text) =>
      this.#context.note('warn', `the new cluster ${cluster} has started empty, although ${text}`),
    );
  }

  #withWarning(use: (text: string) => void): void {
    const failed = (error: unknown): void =>
      this.#context.note('warn', `option bootstrapWarning failed: ${String(error)}`);
    if (this.#fetchWarning === undefined) return;
    try {
      Promise.resolve(this.#fetchWarning()).then((text) => {
        if (typeof text === 'string') use(text);
        else if (text !== null) failed(wrongResult('it', text, 'a string or null').message);
      }, failed);
    } catch (error) {
      failed(error);
    }
  }
}
