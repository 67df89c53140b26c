import type { Mutant } from './mutant.ts';

const VERDICT = {
  file: 'packages/raft/src/checkpoints/agreement.ts',
  find: "    if (hasQuorum(configuration, (key) => reports.get(key) === root)) return { type: 'agreed', root };",
} as const;

/** Planted bugs in the contents, agreement and use of checkpoints. */
export const checkpoints: readonly Mutant[] = [
  {
    id: 'only-the-newest-is-needed',
    of: 'H41',
    what: 'Parts outside the newest checkpoint are collected, even if other kept checkpoints need them',
    file: 'packages/storage-chunks/src/chunk-store.ts',
    find: '        : this.#manifests.map(({ root }) => root);',
    replace: '        : this.#manifests.slice(-1).map(({ root }) => root);',
  },
  {
    id: 'captured-later',
    of: 'H16',
    what: 'A state is captured a moment after its marker was applied',
    file: 'packages/raft/src/machine/applier.ts',
    find: '      this.#parts.passed(entry);',
    replace:
      '      if (entry.kind === EntryKind.marker) this.#clock.setTimer(20, () => this.#parts.passed(entry));\n      else this.#parts.passed(entry);',
  },
  {
    id: 'sessions-left-out',
    of: 'H7',
    what: 'A checkpoint has no client sessions',
    file: 'packages/raft/src/checkpoints/capture.ts',
    find: '  const sessions = parts.sessions.capture();',
    replace: '  const sessions = new (parts.sessions.constructor as new () => SessionTable)().capture();',
  },
  {
    id: 'agreed-by-a-few',
    of: 'H40',
    what: 'A root that two nodes have reported is agreed',
    ...VERDICT,
    replace:
      "    if ([...reports.values()].filter((other) => other === root).length > 1) return { type: 'agreed', root };",
  },
  {
    id: 'learners-agree',
    of: 'H40',
    what: 'Reports are counted from any node',
    ...VERDICT,
    replace:
      "    if (2 * [...reports.values()].filter((other) => other === root).length > configuration.voters.length) return { type: 'agreed', root };",
  },
  {
    id: 'agreed-by-who-votes-now',
    of: 'H40',
    what: 'Reports are counted by the newest configuration, not by the one at the marker',
    file: 'packages/raft/src/checkpoints/agreement.ts',
    find: '    const verdict = verdictOf(open.configuration, this.#reports.of(marker));',
    replace:
      '    const verdict = verdictOf(this.#checkpointsInLog().configuration ?? open.configuration, this.#reports.of(marker));',
  },
  {
    id: 'own-root-is-right',
    of: 'H40',
    what: 'A node treats its own root as agreed',
    file: 'packages/raft/src/checkpoints/checkpointer.ts',
    find: '      this.#kept.agreed({ at, root: outcome.root });',
    replace:
      '      this.#kept.agreed({ at, root: isAnchor(this.#own, at) ? (this.#own?.root ?? outcome.root) : outcome.root });',
  },
  {
    id: 'two-markers-open',
    of: 'H26',
    what: 'A marker is written while another one is open',
    file: 'packages/raft/src/checkpoints/agreement.ts',
    find: '    return open === null ? this.#mark(now) : this.#decide(open, term, now);',
    replace:
      '    return open === null || this.#checkpointsInLog().entries > 40 ? this.#mark(now) : this.#decide(open, term, now);',
  },
  {
    id: 'pruned-to-the-commit',
    of: 'H41',
    what: 'The log is pruned up to the commit index',
    file: 'packages/raft/src/engine/anchors.ts',
    find: '  const most = Math.min(through, core.commit, core.anchor?.at.index ?? 0) as Index;',
    replace: '  const most = core.commit;',
  },
  {
    id: 'installed-before-it-is-kept',
    of: 'H39',
    what: 'The log begins at a checkpoint before that is known to be on the disk',
    file: 'packages/raft/src/checkpoints/installer.ts',
    find: '      yield* call<void>((done) => parts.store.commit(manifestOf(loaded), done));\n',
    replace: '      parts.store.commit(manifestOf(loaded), () => {});\n',
  },
  {
    id: 'reset-drops-the-tail',
    of: 'H36',
    what: 'Resetting the log to a checkpoint drops the entries after it',
    file: 'packages/core/src/storage/log-index.ts',
    find: 'const isHere = cursor.index >= this.base.index',
    replace: 'const isHere = cursor.index < 0',
  },
  {
    id: 'restarts-from-what-is-not-agreed',
    of: 'H40',
    what: 'A start begins with the newest checkpoint, whether it is agreed or not',
    file: 'packages/raft/src/checkpoints/restore.ts',
    find: 'filter(({ agreed, anchor }) => agreed && anchor.index >= log.base.index)',
    replace: 'filter(({ anchor }) => anchor.index >= log.base.index)',
  },
  {
    id: 'state-stays',
    of: 'H39',
    what: 'An install replaces everything but the state of the machine',
    file: 'packages/raft/src/machine/applier.ts',
    find: '      machine.installSnapshot(snapshot);',
    replace: '      if (this.#at.index === 0) machine.installSnapshot(snapshot);',
  },
  {
    id: 'sessions-stay',
    of: 'H7',
    what: 'An install leaves the client sessions unchanged',
    file: 'packages/raft/src/machine/applier.ts',
    find: '    this.#sessions = sessions;\n    this.version',
    replace: '    if (this.#at.index === 0) this.#sessions = sessions;\n    this.version',
  },
  {
    id: 'asks-once-for-parts',
    of: 'H15',
    what: 'A node that fetches a checkpoint asks for offers only once',
    file: 'packages/snapshot-sync/src/part-fetcher.ts',
    find: '    const urgent = this.#peers.servers(0, now).length === 0;\n    if (!urgent) this.#rounds = 0;',
    replace:
      '    const urgent = this.#peers.servers(0, now).length === 0;\n    if (this.#rounds > 0) return;',
  },
  {
    id: 'repaired-never',
    of: 'H40',
    what: 'A diverged node does not start its own repair',
    file: 'packages/raft/src/checkpoints/quarantine.ts',
    find: 'this.#parts.driver.repair(',
    replace: '((_: unknown): string | null => null)(',
  },
  {
    id: 'leases-ignored-by-pruning',
    of: 'H27',
    what: "The log is pruned although a peer's session needs it",
    file: 'packages/snapshot-sync/src/provider.ts',
    find: '    return Math.min(agreed?.anchor.index ?? 0, lowest ?? Number.POSITIVE_INFINITY) as Index;',
    replace: '    return Math.max(agreed?.anchor.index ?? 0, lowest ?? 0) as Index;',
  },
  {
    id: 'reported-once',
    of: 'H46',
    what: 'A report is sent only once, even if it is lost or the leader changes',
    file: 'packages/raft/src/checkpoints/reports.ts',
    find: '    if (leader !== this.#to || term !== this.#term) this.#said = null;\n',
    replace: '',
    also: [
      {
        file: 'packages/raft/src/checkpoints/reports.ts',
        find: '    if (isSame(this.#said, report) && (!lasts || now < this.#next)) {\n      return lasts ? this.#next - now : Number.POSITIVE_INFINITY;',
        replace: '    if (isSame(this.#said, report)) {\n      return Number.POSITIVE_INFINITY;',
      },
      {
        file: 'packages/raft/src/checkpoints/reports.ts',
        find: '    if (member === this.#to) this.#said = null;',
        replace: '    void member;',
      },
    ],
  },
  {
    id: 'group-time-left-out',
    of: 'H18',
    what: 'A checkpoint has no group time',
    file: 'packages/raft/src/checkpoints/capture.ts',
    find: '    time: entry.stamp,',
    replace: '    time: 0,',
  },
];
