import type { AnyStateMachine, SyncProvider, SyncProviderContext } from '@smalti/core';

/** A nonce that real sync sessions never generate. */
const NONCE = Number.MAX_SAFE_INTEGER;
/** More bytes than any sync provider buffers at a time. */
const MAX_HELD_BYTES = 1024 * 1024 * 1024;

type Context = SyncProviderContext<AnyStateMachine, unknown>;
type Provider = SyncProvider<AnyStateMachine, unknown>;

/** The fields that are inspected in a message of any sync strategy. */
interface SyncMessage {
  readonly type?: string;
  readonly nonce?: number;
  readonly message?: SyncMessage;
}

/**
 * Acts as a peer's sync session, and sends each of a node's sync providers as many concurrent requests as it
 * should accept. A provider that has leaked capacity cannot answer them all.
 */
export class ProviderProbe {
  /** The sync providers by strategy name. */
  readonly #providers = new Map<string, { readonly provider: Provider; readonly context: () => Context }>();
  /** The unanswered requests. */
  readonly #pendingRequests = new Set<string>();

  /** Registers a sync provider that a process of the node has started. */
  register(strategy: string, provider: Provider, context: () => Context): void {
    this.#providers.set(strategy, { provider, context });
  }

  get unanswered(): readonly string[] {
    return [...this.#pendingRequests];
  }

  sendRequests(): void {
    for (const [strategy, { provider, context: contextOf }] of this.#providers) {
      const context = contextOf();
      const [peer] = context.bonds;
      if (peer === undefined) continue;
      const report = (message: unknown): unknown => provider.receive(message, peer.id, context);
      const { index } = context.committed;
      const entries = {
        type: 'fetch',
        nonce: NONCE,
        id: 1,
        first: index,
        last: index,
        maxBytes: MAX_HELD_BYTES,
      };
      const hasEntries = index > context.log.base.index;
      const ask = { type: 'ask', nonce: NONCE };
      report(ask);
      if (strategy === 'log-replay') {
        if (!hasEntries) continue;
        this.#pendingRequests.add('entries');
        report(entries);
      } else {
        const root = context.snapshots?.manifests().at(-1)?.root;
        if (root !== undefined) {
          this.#pendingRequests.add('parts');
          report({ type: 'fetch', nonce: NONCE, id: 1, names: [root], maxBytes: MAX_HELD_BYTES });
        }
        if (hasEntries) {
          this.#pendingRequests.add('entries after parts');
          report({ type: 'entries', message: ask });
          report({ type: 'entries', message: entries });
        }
      }
      context.wakeAfter(0);
    }
  }

  /**
   * Returns true if the sync provider's message is a response to this `ProviderProbe`, and not to a real
   * peer.
   */
  takesResponse(output: SyncMessage): boolean {
    const { nonce, type } = output.message ?? output;
    if (nonce !== NONCE) return false;
    if (type === 'run' || type === 'unavailable')
      this.#pendingRequests.delete(output.message === undefined ? 'entries' : 'entries after parts');
    if (type === 'parts') this.#pendingRequests.delete('parts');
    return true;
  }
}
