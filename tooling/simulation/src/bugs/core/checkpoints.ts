import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in the contents, agreement and use of checkpoints. */
export const CHECKPOINT_BUGS: readonly Bug[] = [
  ...bugsFor('packages/raft/test/checkpoints/capture.test.ts', /is the state at the marker/, {
    'captured-later': {
      what: 'H16: A state is captured a moment after its marker was applied',
      file: 'packages/raft/src/machine/applier.ts',
      find: '      this.#deps.onEntryApplied(entry);',
      replace:
        '      if (entry.kind === EntryKind.marker) this.#clock.setTimer(20, () => this.#deps.onEntryApplied(entry));\n      else this.#deps.onEntryApplied(entry);',
    },
  }),
  ...bugsFor(simulate, /^one marker is open at a time:/, {
    'two-markers-open': {
      what: 'H26: A marker is written while another one is open',
      seed: 4,
      file: 'packages/raft/src/checkpoints/agreement.ts',
      find: '    return openMarker === null ? this.#proposeMarkerIfDue(now) : this.#decideOutcome(openMarker, term, now);',
      replace:
        '    return openMarker === null || this.#checkpointsInLog().entries > 40 ? this.#proposeMarkerIfDue(now) : this.#decideOutcome(openMarker, term, now);',
    },
  }),
  ...bugsFor(simulate, /^every replica applies the same commands:/, {
    'sessions-left-out': {
      what: 'H7: A checkpoint has no client sessions',
      seed: 4,
      file: 'packages/raft/src/checkpoints/capture.ts',
      find: '  const sessions = deps.sessions.capture();',
      replace: '  const sessions = new (deps.sessions.constructor as new () => SessionTable)().capture();',
    },
    'state-stays': {
      what: 'H39: An install replaces everything but the state of the machine',
      seed: 4,
      file: 'packages/raft/src/machine/applier.ts',
      find: '      installChecked(machine,',
      replace:
        '      if (this.#lastApplied.index > 0) state.machine.release();\n      else installChecked(machine,',
    },
  }),
  ...bugsFor(simulate, /^a majority has reported each agreed root:/, {
    'agreed-by-a-few': {
      what: 'H40: A root that two nodes have reported is agreed',
      seed: 4,
      file: 'packages/raft/src/checkpoints/agreement.ts',
      find: "    if (hasQuorum(configuration, (key) => reports.get(key) === root)) return { type: 'agreed', root };",
      replace:
        "    if ([...reports.values()].filter((other) => other === root).length > 1) return { type: 'agreed', root };",
    },
  }),
  ...bugsFor(simulate, /^only entries that a checkpoint covers are pruned:/, {
    'installed-before-it-is-kept': {
      what: 'H39: The log begins at a checkpoint before that is known to be on the disk',
      seed: 4,
      file: 'packages/raft/src/checkpoints/installer.ts',
      find: '      yield* call<void>((done) => store.commit(manifest, done, onRead));\n',
      replace: '      store.commit(manifest, () => {});\n',
    },
  }),
  ...bugsFor(simulate, /^a reset keeps what follows:/, {
    'reset-drops-the-tail': {
      what: 'H36: Resetting the log to a checkpoint drops the entries after it',
      seed: 4,
      file: 'packages/core/src/building-blocks/storage/log-index.ts',
      find: 'const isHere = cursor.index >= this.base.index',
      replace: 'const isHere = cursor.index < 0',
    },
  }),
  ...bugsFor(simulate, /^a state equals the result of replay:/, {
    'sessions-stay': {
      what: 'H7: An install leaves the client sessions unchanged',
      seed: 4,
      file: 'packages/raft/src/machine/applier.ts',
      find: '    this.#sessions = sessions;\n    this.version',
      replace: '    if (this.#lastApplied.index === 0) this.#sessions = sessions;\n    this.version',
    },
  }),
  ...bugsFor('packages/storage-chunks/test/turns.test.ts', /while garbage is collected/, {
    'collects-what-one-needs': {
      what: 'H19: The collector ignores the chunks that the oldest checkpoint needs',
      file: 'packages/storage-chunks/src/collector.ts',
      find: '    for (const root of kept) {',
      replace: '    for (const root of kept.slice(1)) {',
    },
  }),
  ...bugsFor('packages/storage-chunks/test/collector.rest.test.ts', /is committed at any step of a round/, {
    'late-commit-is-swept': {
      what: 'A collection round does not mark the checkpoints that are committed during its mark phase',
      marks: { 'late-commits-paced': '[]', 'late-commits-are-marked': '[]' },
    },
    'swept-subtree-stays-whole': {
      what: 'A commit skips a subtree that a collection round has swept',
      marks: { 'sweep-ends-whole': '0', 'swept-is-not-whole': 'Infinity' },
    },
    'half-walked-root-is-skipped': {
      what: 'A collection round does not walk a root again whose inner nodes have arrived since',
      marks: { 'half-walked-root': '0' },
    },
  }),
  ...bugsFor('packages/storage-chunks/test/walks.test.ts', /is refused after a read of an unchanged leaf/, {
    'lost-subtree-stays-whole': {
      what: 'A commit skips a subtree that has lost a chunk',
      marks: { 'loss-ends-whole': 'this.wholeSince' },
    },
    'present-is-whole': {
      what: 'A stored chunk passes for a whole subtree',
      marks: { 'present-is-whole': '0' },
    },
    'full-disk-waits-for-collection': {
      what: 'Garbage collection stays postponed on a full disk',
      symptom: /finds the disk full/,
      marks: { 'full-disk-collects': '-Infinity' },
    },
  }),
  ...bugsFor('packages/storage-chunks/test/chunk-reads.test.ts', /slow read of a parked pack/, {
    'pack-unlinked-during-read': {
      what: 'A pack is removed while a read has yet to open it',
      marks: { 'unlink-waits-for-reads': '0' },
    },
  }),
  ...bugsFor(
    'packages/storage-chunks/test/directory.test.ts',
    /that makes a manifest unreadable stops blocking collection once a newer checkpoint is dropped/,
    {
      'only-the-newest-is-needed': {
        what: 'H41: Chunks outside the newest checkpoint are collected, even if other kept checkpoints need them',
        file: 'packages/storage-chunks/src/chunk-store.ts',
        find: '        : this.#manifests.map(({ root }) => root);',
        replace: '        : this.#manifests.slice(-1).map(({ root }) => root);',
      },
    },
  ),
  ...bugsFor(
    'packages/core/test/checkpoint/incremental.test.ts',
    /equals a full one after any chain of changes, and returns every chunk that is new/,
    {
      'grafted-without-lookahead': {
        what: 'A subtree is reused although the item that ended it has changed',
        file: 'packages/core/src/building-blocks/checkpoint/checkpoint-cutter.ts',
        find: 'end + subtree.lookahead <= run.to',
        replace: 'end <= run.to',
      },
      'grafted-into-an-open-node': {
        what: 'A subtree is reused while a node below its level is open',
        file: 'packages/core/src/building-blocks/checkpoint/tree-builder.ts',
        find: 'for (let level = 0; level <= subtree.level; level++)',
        replace: 'for (let level = 1; level <= subtree.level; level++)',
      },
    },
  ),
  ...bugsFor(simulate, /^checkpoints at one index are equal:/, {
    'loaded-spans-are-shifted': {
      what: 'The base that a load records places each span one item too late',
      seed: 14,
      marks: { 'loaded-position': '1 + this.#spannedItems' },
    },
    'base-of-another-load': {
      what: 'The base that a load records has the tree of the checkpoint that was loaded before',
      seed: 6,
      marks: {
        'loaded-tree': '[Reflect.get(BaseRecorder, "top") ?? top, Reflect.set(BaseRecorder, "top", top)][0]',
      },
    },
  }),
  ...bugsFor('packages/core/test/checkpoint/base-recorder.test.ts', /with no shorter lookahead/, {
    'loaded-leaf-without-lookahead': {
      what: 'A loaded leaf is reused although the item that ended it has changed',
      marks: { 'loaded-lookahead': '0' },
    },
    'loaded-base-outlives-its-version': {
      what: 'The base that a load records serves the next machine version',
      symptom: /serves no other format or machine version/,
      marks: { 'loaded-version': '2' },
    },
  }),
  ...bugsFor('packages/raft/test/checkpoints/checkpoint-writer.test.ts', /until the period of the loaded/, {
    'load-postpones-the-full-pass': {
      what: 'The base that a load records belongs to the next period',
      marks: { 'loaded-period': 'Math.ceil(start.root.time / this.#deps.fullEveryMs)' },
    },
  }),
  ...bugsFor('packages/raft/test/checkpoints/load.test.ts', /is not recorded for a hand-written snapshot/, {
    'every-load-is-trusted': {
      what: 'The first checkpoint of a hand-written machine does not read what its load has built',
      marks: { 'lossless-only': 'inner' },
    },
  }),
  ...bugsFor('packages/keyspace/test/machine/incremental.test.ts', /has the root of a full one/, {
    'span-outlives-a-write': {
      what: 'A block keeps its span when a value is replaced in place',
      file: 'packages/keyspace/src/storage/packed/block.ts',
      find: '  replace(i: number, item: KvItem): void {\n    this.#cachedSpan = null;',
      replace: '  replace(i: number, item: KvItem): void {',
    },
    'part-span-outlives-a-write': {
      what: 'A block with long values keeps the span of a replaced value',
      file: 'packages/keyspace/src/storage/packed/block.ts',
      find: 'Math.floor(i / PART_SPAN_ENTRIES)',
      replace: '0',
    },
    'span-of-another-key': {
      what: 'The entries of a collection keep their spans when it gets another key',
      file: 'packages/keyspace/src/storage/tree/leaf-spans.ts',
      find: 'span?.scope !== scope',
      replace: 'span === undefined',
    },
  }),
  ...bugsFor(
    'packages/raft/test/checkpoints/checkpoint-writer.test.ts',
    /waits for space on a full disk, without harm/,
    {
      'batch-reused-in-flight': {
        what: 'New chunks overwrite a batch that is being written',
        file: 'packages/raft/src/checkpoints/writer/chunk-batches.ts',
        find: '    [this.#currentMemory, this.#previousMemory] = [this.#previousMemory, this.#currentMemory];\n',
        replace: '',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/checkpoints/agreement.test.ts',
    /is a root exactly if a majority of each configuration reported it, regardless of leader and learners/,
    {
      'learners-agree': {
        what: 'H40: Reports are counted from any node',
        file: 'packages/raft/src/checkpoints/agreement.ts',
        find: "    if (hasQuorum(configuration, (key) => reports.get(key) === root)) return { type: 'agreed', root };",
        replace:
          "    if (2 * [...reports.values()].filter((other) => other === root).length > configuration.voters.length) return { type: 'agreed', root };",
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/checkpoints/agreement.test.ts',
    /counts reports by the configuration at the marker/,
    {
      'agreed-by-who-votes-now': {
        what: 'H40: Reports are counted by the newest configuration, not by the one at the marker',
        file: 'packages/raft/src/checkpoints/agreement.ts',
        find: '    const verdict = tallyReports(open.configuration, this.#reports.rootsAt(marker));',
        replace:
          '    const verdict = tallyReports(this.#checkpointsInLog().configuration ?? open.configuration, this.#reports.rootsAt(marker));',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/checkpoints/unsaved-states.test.ts',
    /is neither deleted nor replaced until it is saved/,
    {
      'own-root-is-right': {
        what: 'H40: A node treats its own root as agreed',
        file: 'packages/raft/src/checkpoints/checkpointer.ts',
        find: '      this.#keptCheckpoints.agreed({ at, root: outcome.root });',
        replace:
          '      this.#keptCheckpoints.agreed({ at, root: isAnchorAt(this.#lastOwnCheckpoint, at) ? (this.#lastOwnCheckpoint?.root ?? outcome.root) : outcome.root });',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/sync-session/repairs.test.ts',
    /a node that missed the whole log catches up by a checkpoint/,
    {
      'pruned-to-the-commit': {
        what: 'H41: The log is pruned up to the commit index',
        file: 'packages/raft/src/engine/sync-session/anchors.ts',
        find: '  const max = Math.min(through, core.commit, core.anchor?.at.index ?? 0) as Index;',
        replace: '  const max = core.commit;',
      },
    },
  ),
  ...bugsFor('packages/raft/test/checkpoints/restore.test.ts', /ignores an unagreed checkpoint/, {
    'restarts-from-what-is-not-agreed': {
      what: 'H40: A start begins with the newest checkpoint, whether it is agreed or not',
      file: 'packages/raft/src/checkpoints/start/restore.ts',
      find: 'manifests.filter(({ agreed }) => agreed).reverse()',
      replace: 'manifests.toReversed()',
    },
  }),
  ...bugsFor(
    'packages/snapshot-sync/test/hazards.rest.test.ts',
    /that all pause at once are asked again with backoff, until the session continues/,
    {
      'asks-once-for-chunks': {
        what: 'H15: A node that fetches a checkpoint asks for offers only once',
        file: 'packages/snapshot-sync/src/chunk-fetcher.ts',
        find: '    const urgent = this.#peers.servers(0, now).length === 0;\n    if (!urgent) this.#askRounds = 0;',
        replace:
          '    const urgent = this.#peers.servers(0, now).length === 0;\n    if (this.#askRounds > 0) return;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/checkpoints/quarantine.test.ts',
    /each reason for a refused repair is logged once/,
    {
      'repaired-never': {
        what: 'H40: A diverged node does not start its own repair',
        file: 'packages/raft/src/checkpoints/quarantine.ts',
        find: 'this.#deps.driver.repair(',
        replace: '((_: unknown): string | null => null)(',
      },
    },
  ),
  ...bugsFor(
    'packages/snapshot-sync/test/leases.test.ts',
    /keeps the log after a checkpoint that a session fetches, until the lease is released/,
    {
      'leases-ignored-by-pruning': {
        what: "H27: The log is pruned although a peer's session needs it",
        file: 'packages/snapshot-sync/src/provider.ts',
        find: '    return Math.min(agreed?.anchor.index ?? 0, lowest ?? Number.POSITIVE_INFINITY) as Index;',
        replace: '    return Math.max(agreed?.anchor.index ?? 0, lowest ?? 0) as Index;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/members/member-reports.test.ts',
    /is sent to each leader once per term, and again over a new bond/,
    {
      'reported-once': {
        what: 'H46: A report is sent only once, even if it is lost or the leader changes',
        file: 'packages/raft/src/members/member-reports.ts',
        find: '    if (leader !== this.#lastRecipient || term !== this.#sentTerm) this.#lastSent = null;\n',
        replace: '',
        also: [
          {
            file: 'packages/raft/src/members/member-reports.ts',
            find: '    if (isSameReport(this.#lastSent, report) && (!lasts || now < this.#nextSendAt)) {\n      return lasts ? this.#nextSendAt - now : Number.POSITIVE_INFINITY;',
            replace:
              '    if (isSameReport(this.#lastSent, report)) {\n      return Number.POSITIVE_INFINITY;',
          },
          {
            file: 'packages/raft/src/members/member-reports.ts',
            find: '    if (member === this.#lastRecipient) this.#lastSent = null;',
            replace: '    void member;',
          },
        ],
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/checkpoints/capture.test.ts',
    /names cluster, group, machine, time and the configuration in force/,
    {
      'group-time-left-out': {
        what: 'H18: A checkpoint has no group time',
        file: 'packages/raft/src/checkpoints/capture.ts',
        find: 'marker.format, at, entry.stamp)',
        replace: 'marker.format, at, 0)',
      },
    },
  ),
];
