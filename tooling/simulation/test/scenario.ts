import {
  type Cursor,
  cursor,
  type Entry,
  EntryKind,
  type HardState,
  type Index,
  type LogWrite,
  type Manifest,
  type Member,
  NO_HARD_STATE,
  ORIGIN,
  type Term,
  toClusterId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT, toChunkName } from '@smalti/core/checkpoint';
import { type EntryDraft, encodeConfiguration, Framer, keyOf } from '@smalti/core/internal';
import { type CheckpointOutcome, encodeOutcome } from '@smalti/core-internal';
import { encodeMarker } from '@smalti/raft/internal';
import { simHasher } from '@smalti/simulator';
import type { CheckerFactory } from '../src/observe/checker.ts';
import type { StoredLog } from '../src/observe/log-mirror.ts';
import { Oracle } from '../src/observe/oracle.ts';

export const MEMBERS: readonly Member[] = ['n1', 'n2', 'n3'].map((id, i) => ({
  id: toPeerId(id),
  incarnation: toIncarnation(String(i + 1).repeat(32)),
  address: id,
  preference: 'normal',
}));

const TERM = 2 as Term;
const HARD_STATE: HardState = { ...NO_HARD_STATE, term: TERM };

/** A three-node group for testing one invariant. n1 leads term 2, and no node lags. */
export class Scenario {
  readonly oracle: Oracle;
  /** Milliseconds since the beginning. */
  time = 0;
  readonly #framer = new Framer(toClusterId('5'.repeat(32)), simHasher);
  readonly #entries: Entry[] = [];

  constructor(invariant: CheckerFactory) {
    const names = MEMBERS.map(({ id }) => String(id));
    this.oracle = new Oracle(
      names,
      () => this.time,
      [invariant],
      () => {},
    );
    for (const member of MEMBERS) {
      this.oracle.mirror(member.id).key = keyOf(member);
      this.oracle.opened(member.id, { ...this.storedLog, last: 0, terms: [] });
    }
    const configuration = { voters: MEMBERS, outgoing: [], learners: [] };
    this.append({ kind: EntryKind.configuration, payload: encodeConfiguration(configuration) });
  }

  /** The violation, or null. */
  get violated(): string | null {
    return this.oracle.violation?.what ?? null;
  }

  /** The current log of every node, with nothing pruned. */
  get storedLog(): StoredLog {
    const terms = [{ first: 1 as Index, term: TERM }];
    const configurations = this.#entries.slice(0, 1);
    return { base: ORIGIN, last: this.#entries.length, terms, hard: HARD_STATE, configurations };
  }

  at(index: number): Cursor {
    return cursor(TERM, index);
  }

  /**
   * Appends the entry on the leader, replicates it and commits it.
   * @returns its index.
   */
  append(draft: EntryDraft, nodes: readonly string[] = this.oracle.nodes, stamp = 0): number {
    const index = (this.#entries.length + 1) as Index;
    const entries = this.#framer.seal([draft], index, TERM, stamp);
    this.#entries.push(...entries);
    for (const node of nodes) {
      const write: LogWrite = { entries, hardState: HARD_STATE };
      this.oracle.wrote(node, write);
      this.oracle.persisted(node, write);
    }
    if (nodes.length > 1) this.oracle.recordCommit('n1', index);
    return index;
  }

  /**
   * Commits one step of a membership change.
   * @returns its index.
   */
  changeMembers(outgoing: readonly Member[], nodes = this.oracle.nodes): number {
    const configuration = { voters: MEMBERS, outgoing, learners: [] };
    const payload = encodeConfiguration(configuration);
    return this.append({ kind: EntryKind.configuration, payload }, nodes);
  }

  appendMarker(): number {
    const payload = encodeMarker({ format: DEFAULT_CHECKPOINT_FORMAT });
    return this.append({ kind: EntryKind.marker, payload });
  }

  appendOutcome(outcome: CheckpointOutcome): number {
    return this.append({ kind: EntryKind.outcome, payload: encodeOutcome(outcome) });
  }

  /**
   * Gives all nodes an agreed checkpoint at a new checkpoint marker entry.
   * @returns the index of that entry.
   */
  checkpoint(root = fakeRoot(1)): number {
    const marker = this.appendMarker();
    for (const node of this.oracle.nodes) this.storeCheckpoint(node, marker, root);
    this.appendOutcome({ verdict: 'agreed', marker: marker as Index, root });
    for (const node of this.oracle.nodes) this.storeCheckpoint(node, marker, root, true);
    return marker;
  }

  storeCheckpoint(node: string, index: number, root = fakeRoot(1), agreed = false): void {
    const manifest: Manifest = { anchor: this.at(index), root, format: 1, bytes: 1, agreed };
    this.oracle.checkpoints.beforeCommit(node, manifest);
    this.oracle.checkpointStored(node, manifest);
  }

  /**
   * Resets the node's log to begin after `index`.
   * @param last the new end of the log.
   */
  resetLog(node: string, index: number, last: number): void {
    const base = this.at(index);
    const terms = last > index ? [{ first: (index + 1) as Index, term: TERM }] : [];
    this.oracle.resetting(node, base, { ...this.storedLog, base, last, terms });
  }
}

export function fakeRoot(number: number) {
  return toChunkName(String(number).repeat(64));
}
