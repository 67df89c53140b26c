// This file warns of the mistakes that a replica finds in a machine's definition while it runs, such as a
// stored map that is no longer declared. Each warning is logged once. A warning never changes the outcome of
// a handler, because replicas would then differ.
import type { Logger, Snapshot, SnapshotItem } from '@smalti/core';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import type { MachineDiagnostics } from '@smalti/core-internal';
import { type HandlerTable, HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import { StateDigest } from '../store/state-digest.ts';
import { decodeText, fromCharCodes } from '../values/binary-string.ts';

export class Diagnostics implements MachineDiagnostics {
  readonly activation = NEWEST_ACTIVATION;
  readonly digest = new StateDigest();
  /** The name of the last command, if its handler failed. */
  failedCommand: string | null = null;
  readonly #handlerTable: HandlerTable;
  readonly #takeSnapshot: () => Snapshot;
  readonly #warnedSubjects = new Set<string>();
  #logger: Pick<Logger, 'warn'> | null = null;

  constructor(table: HandlerTable, capture: () => Snapshot) {
    this.#handlerTable = table;
    this.#takeSnapshot = capture;
  }

  readonly warn = (subject: string, text: string): void => {
    if (this.#logger === null || this.#warnedSubjects.has(subject)) return;
    this.#warnedSubjects.add(subject);
    try {
      this.#logger.warn(`${this.#handlerTable.name}: ${text}`);
    } catch {
      // The exception of a logger would reach the handler on this replica alone.
    }
  };

  warnTo(logger: Pick<Logger, 'warn'>): void {
    this.#logger = logger;
  }

  /** Warns of a mistake in a command that was logged before the activation, and so cannot be rejected. */
  warnBeforeActivation(command: string, mistake: string, reason = 'mistake'): void {
    const text = `${mistake}. The command ${command} has run nevertheless, but is rejected once all members are upgraded`;
    this.warn(`${reason} in ${command}`, text);
  }

  checkMaps(): void {
    for (const [name, size] of countKeysByMap(this.#takeSnapshot())) {
      if (name.startsWith(HIDDEN_PREFIX) || this.#handlerTable.maps.includes(name)) continue;
      const text = `the stored map ${name} has ${size} ${size === 1 ? 'key' : 'keys'}, but is not declared in state, so no handler can read it. Declare it again. To rename or remove a map, copy or clear it in a command`;
      this.warn(`map ${name}`, text);
    }
  }

  takeFailedCommand(): string | null {
    const name = this.failedCommand;
    this.failedCommand = null;
    return name;
  }
}

/**
 * Returns the size of each map that has keys, and releases the snapshot. Bisecting by rank reads fewer chunks
 * than seeking by key.
 */
export function countKeysByMap(snapshot: Snapshot): Map<string, number> {
  const sizes = new Map<string, number>();
  const nameAt = (rank: number): string => {
    const { key } = snapshot.items(rank, rank + 1)[0] as SnapshotItem;
    return decodeText(fromCharCodes(key.subarray(0, key.indexOf(0))));
  };
  try {
    for (let start = 0, end = 0; start < snapshot.length; start = end) {
      const name = nameAt(start);
      end = snapshot.length;
      for (let last = start, probe = end - 1; last < probe; probe = Math.floor((last + end) / 2)) {
        if (nameAt(probe) === name) last = probe;
        else end = probe;
      }
      sizes.set(name, end - start);
    }
    return sizes;
  } finally {
    snapshot.release();
  }
}
