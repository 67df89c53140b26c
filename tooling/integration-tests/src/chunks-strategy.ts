import {
  type AnyStateMachine,
  bytesCodec,
  type Index,
  type SessionPoll,
  SmaltiError,
  type StateSync,
  type SyncSession,
  type SyncSessionContext,
} from '@smalti/core';
import type { MemorySnapshotStore } from '@smalti/storage-memory';

type Context = SyncSessionContext<AnyStateMachine, Uint8Array>;

/**
 * A sync strategy that installs the announced checkpoint by copying its chunks directly from another node's
 * store, so that only the install can fail. It leaves the entries after the checkpoint to the next strategy.
 */
export function copyChunksFrom(other: () => MemorySnapshotStore): StateSync<AnyStateMachine, Uint8Array> {
  return {
    descriptor: { name: 'chunks', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
    name: 'chunks',
    wireVersions: { min: 1, max: 1 },
    signature: 'test/chunks/1',
    messages: () => bytesCodec,
    createProvider: () => ({
      receive: () => false,
      safeToPrunePrefix: () => Number.MAX_SAFE_INTEGER as Index,
    }),
    createSession: () => new ChunksSession(other),
  };
}

class ChunksSession implements SyncSession<AnyStateMachine, Uint8Array> {
  readonly #sourceStore: () => MemorySnapshotStore;
  #isInstalling = false;
  #error: SmaltiError | null = null;

  constructor(other: () => MemorySnapshotStore) {
    this.#sourceStore = other;
  }

  poll(cx: Context): SessionPoll {
    if (this.#error !== null) return { failed: this.#error };
    if (this.#isInstalling) return 'pending';
    if (cx.mustInstall) {
      this.#install(cx);
      return 'pending';
    }
    if (cx.verified.index >= cx.position.index) return { done: cx.verified };
    return { failed: new SmaltiError('CANNOT_SYNC', 'the rest is for others to fetch') };
  }

  receive(): void {}

  #install(cx: Context): void {
    const { anchor, snapshots } = cx;
    if (anchor === null || snapshots === null) return;
    this.#isInstalling = true;
    const ended = (error: SmaltiError | null): void => {
      this.#isInstalling = false;
      this.#error = error === null ? null : new SmaltiError('CANNOT_SYNC', error.message, { cause: error });
    };
    const lease = snapshots.lease(null, Number.POSITIVE_INFINITY);
    snapshots.put(this.#sourceStore().data.parts, (error) => {
      if (error !== null) return ended(error);
      cx.install(anchor, (why) => {
        lease.release();
        ended(why);
      });
    });
  }
}
