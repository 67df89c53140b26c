import type { AnyStateMachine, SyncProvider, SyncProviderContext } from '@smalti/core';

/** The one that sessions never draw. */
const NONCE = Number.MAX_SAFE_INTEGER;
/** More than any provider holds at a time. */
const MAX_HELD_BYTES = 1024 * 1024 * 1024;

type Context = SyncProviderContext<AnyStateMachine, unknown>;
type Provider = SyncProvider<AnyStateMachine, unknown>;

/** What is looked at of a message, of whatever way to catch up. */
interface Said {
  readonly type?: string;
  readonly nonce?: number;
  readonly message?: Said;
}

/**
 * Asks every provider of a node for as much as it serves at a time, as a session of a peer would: one that has not got back
 * what it held for others has no room for that.
 */
export class Guest {
  /** By the names of the ways. */
  readonly #hosts = new Map<string, { readonly provider: Provider; readonly context: () => Context }>();
  /** What was not answered yet. */
  readonly #asked = new Set<string>();

  /** A process of the node has begun to serve. */
  meet(way: string, provider: Provider, context: () => Context): void {
    this.#hosts.set(way, { provider, context });
  }

  get waitsFor(): readonly string[] {
    return [...this.#asked];
  }

  ask(): void {
    for (const [way, { provider, context: contextOf }] of this.#hosts) {
      const context = contextOf();
      const [peer] = context.bonds;
      if (peer === undefined) continue;
      const tell = (message: unknown): unknown => provider.receive(message, peer.id, context);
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
      tell(ask);
      if (way === 'log-replay') {
        if (!hasEntries) continue;
        this.#asked.add('entries');
        tell(entries);
      } else {
        const root = context.snapshots?.manifests().at(-1)?.root;
        if (root !== undefined) {
          this.#asked.add('parts');
          tell({ type: 'fetch', nonce: NONCE, id: 1, names: [root], maxBytes: MAX_HELD_BYTES });
        }
        if (hasEntries) {
          this.#asked.add('entries after parts');
          tell({ type: 'entries', message: ask });
          tell({ type: 'entries', message: entries });
        }
      }
      context.wakeAfter(0);
    }
  }

  /** True if the provider says that to the guest, and to nobody else. */
  hears(said: Said): boolean {
    const { nonce, type } = said.message ?? said;
    if (nonce !== NONCE) return false;
    if (type === 'run' || type === 'unavailable')
      this.#asked.delete(said.message === undefined ? 'entries' : 'entries after parts');
    if (type === 'parts') this.#asked.delete('parts');
    return true;
  }
}
