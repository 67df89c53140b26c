import {
  type CheckpointView,
  type ChunkName,
  cursor,
  type Manifest,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import {
  CheckpointCutter,
  CheckpointViews,
  type ItemSource,
  StateSection,
  type StoredCheckpoint,
} from '@smalti/raft/internal';
import { simHasher } from '@smalti/simulator';

/** The chunks are as small as possible, so that even a small state has several. */
const HEADER = {
  format: { version: 1, minBytes: 256, targetBytes: 300, maxBytes: 400 },
  cluster: toClusterId('c3'.repeat(16)),
  group: toGroupId('5a'.repeat(32)),
  anchor: cursor(1, 1),
  time: 0,
  machine: { signature: 'compliance', version: 1 },
  configuration: new Uint8Array(0),
};

/**
 * The checkpoints of one paged replica, with the runtime's own cutter and views. Equal items give equal
 * roots.
 */
export class Checkpoints {
  readonly views: CheckpointViews;
  /** While this is true, no chunk can be read. */
  isUnreadable = false;
  readonly #chunks = new Map<ChunkName, Uint8Array>();
  readonly #openedViews: CheckpointView[] = [];
  readonly #manifests: Manifest[] = [];

  constructor(cacheBytes: number) {
    const store = {
      getNow: (name: ChunkName) => (this.isUnreadable ? null : (this.#chunks.get(name) ?? null)),
      lease: (root: ChunkName | null) => ({ root, renew() {}, release() {} }),
      manifests: () => this.#manifests,
    };
    this.views = new CheckpointViews({ store, hasher: simHasher, cacheBytes });
  }

  /** The number of views that have not been released. */
  get openViews(): number {
    return this.#openedViews.filter(isOpen).length;
  }

  /** Stores the items. Those in the spans of a view are not read. A private checkpoint gets no manifest. */
  write(source: ItemSource, isPrivate = false): StoredCheckpoint {
    const sections = new Map([[StateSection.machine, source]]);
    const cutter = new CheckpointCutter({ header: HEADER, sections, hasher: simHasher });
    while (cutter.result === null)
      for (const { name, bytes } of cutter.step(4096)) this.#chunks.set(name, bytes);
    const { name: root, bytes } = cutter.result;
    if (!isPrivate) this.#manifests.push({ anchor: HEADER.anchor, root, format: 1, bytes, agreed: true });
    return cutter.result;
  }

  /** @param isRepair true if `changesSince` must return null. */
  open(checkpoint: StoredCheckpoint | null, isRepair = false): CheckpointView {
    const view = this.views.open(checkpoint, isRepair);
    this.#openedViews.push(view);
    return view;
  }
}

/** Returns false if the view was released. */
export function isOpen(view: CheckpointView): boolean {
  try {
    view.items(0, 0);
    return true;
  } catch {
    return false;
  }
}
