import {
  type ApplyContext,
  invariant,
  RejectCommand,
  type Snapshot,
  type SnapshotStateMachine,
} from '@smalti/core';
import { CHANGE_LIMITS, type Changes, RECENT_CHANGE_LIMITS } from '../changes/changes.ts';
import { type KeyFilter, listKeys } from '../keys/list-keys.ts';
import { KvStream, smallResult } from '../reads/stream.ts';
import { KeyWatch } from '../watch/key-watch.ts';
import { Budget, type KvLimits } from './budget.ts';
import { KvCapture } from './capture.ts';
import { kvCommands, kvQueries } from './codecs.ts';
import { conditionOn, holds } from './condition.ts';
import type { Cost } from './cost.ts';
import { spend, spentBytes } from './ledger.ts';
import { LiveDatabase } from './live-database.ts';
import { isQueryNumber, operationOf } from './operations.ts';
import { needsVersion } from './requirements.ts';
import { type KvError, type KvResult, NONE } from './result.ts';
import { kvResults } from './result-codec.ts';
import type { ScanPage } from './scan-order.ts';
import { type KvContent, KvSnapshot } from './snapshot.ts';
import { KvState } from './state.ts';
import { carryOut } from './transaction.ts';
import { Turn } from './turn.ts';
import type { KvCommand, KvCondition, KvQuery, KvStep } from './types.ts';

/**
 * The newest machine version. Each row of the operation table names the version that introduced it. Version 2 added transactions, and
 * version 3 collections, locks and job queues, whose checkpoint items follow those of strings. Version 4 adds operations, and no new kind of item.
 */
const KV_VERSION = 4;

/*
 * Millions of keys can expire at once; all removed in one go would hold the event loop for seconds, on all nodes. A
 * command removes more than the one expiry that it can add; the rest goes by ticks, which follow each other as long
 * as something is left.
 */
const REMOVED_BY_COMMAND = 8;
const REMOVED_BY_TICK = 4_096;

/** What the machine needs of the context of an entry. */
export interface KvContext {
  /** Group time, in milliseconds. */
  readonly time: number;
  /** Where the entry is in the log; one behind the last if it is left out. */
  readonly at?: { readonly index: number };
}

/** The state machine of the key-value server: binary-safe keys and values, with Redis' meaning of each command. */
export class KvMachine implements SnapshotStateMachine<KvCommand, KvQuery, KvResult> {
  readonly descriptor = Object.freeze({
    name: '@smalti/node-cluster',
    version: '0.1.0',
    contract: 'state-machine',
    contractVersion: 1,
  } as const);
  readonly signature = 'smalti/kv/2';
  readonly version = KV_VERSION;
  readonly commands = kvCommands;
  readonly queries = kvQueries;
  readonly results = kvResults;
  readonly freshResults = true;
  readonly #turn = new Turn();
  readonly #state = new KvState();
  /** For locks and queues of work: no command names it. */
  readonly #system = new KvState();
  readonly #database = new LiveDatabase(this.#state, this.#turn, this.#system);
  /** Costs are computed on the same state with a turn of their own, so that they use up none of the entry's answer. */
  readonly #costTurn = new Turn();
  readonly #costDatabase = new LiveDatabase(this.#state, this.#costTurn, this.#system);

  /** Group time of the last entry that was applied here, in milliseconds. */
  get time(): number {
    return this.#state.time;
  }

  /** How many keys there are. */
  get size(): number {
    return this.#state.size;
  }

  /** Memory that the state takes, in bytes, about: the same on all replicas. */
  get memory(): number {
    return this.#state.memory + this.#system.memory;
  }

  /** The bytes that commands have drawn from their allowances so far: see {@link KvLimits}. */
  get spentBytes(): number {
    return spentBytes(this.#database);
  }

  /** How many of them expire. */
  get expiring(): number {
    return this.#state.expiring;
  }

  /** What happens at keys, from the first look at this on. It is of this node alone, and no part of the state. */
  get changes(): Changes {
    return this.#state.follow(() => this.#turn.index, CHANGE_LIMITS);
  }

  /** Starts a short change feed before any watcher exists, so that the first watcher can resume from a position of another process. */
  keepRecentChanges(): void {
    this.#state.follow(() => this.#turn.index, RECENT_CHANGE_LIMITS);
  }

  /** The same, where locks and queues of work are. */
  get systemChanges(): Changes {
    return this.#system.follow(() => this.#turn.index, CHANGE_LIMITS);
  }

  /**
   * Every command has an outcome: nothing that the codec lets through makes this throw.
   *
   * @throws RejectCommand if the command is newer than the version in force.
   */
  apply(command: KvCommand, context: KvContext): KvResult {
    // A group tells the version that is in force. Who applies commands without one tells the time alone, and has the newest.
    const { time, version = KV_VERSION }: KvContext & Partial<Pick<ApplyContext, 'version'>> = context;
    if (version < KV_VERSION && version < needsVersion(command)) {
      const needed = `needs version ${needsVersion(command)} of the state machine`;
      throw new RejectCommand('version', `${command.op} ${needed}`);
    }
    this.#turn.begin(context.at?.index ?? this.#turn.index + 1);
    const budget = command.limits === undefined ? null : new Budget(this.#database, command.limits);
    if (command.op !== 'transaction') return this.#run(command, time, budget);
    this.#moveTo(time, REMOVED_BY_COMMAND);
    const { conditions, steps, whole } = command;
    if (!conditions.every((each) => this.holds(each))) return NONE;
    const run = (step: KvStep): KvResult => this.#run(step, time, budget);
    // One step by itself changes nothing if it fails.
    const undoable = whole && steps.length > 1 ? [this.#state, this.#system] : [];
    for (const each of undoable) each.begin();
    const answer = carryOut(steps, this.#state, this.#turn, run, whole);
    for (const each of undoable) each.end(answer.results.at(-1)?.kind !== 'error');
    return answer;
  }

  #run(step: KvStep, time: number, budget: Budget | null): KvResult {
    const operation = operationOf(step.op);
    if (!isQueryNumber(operation.number)) this.#moveTo(time, REMOVED_BY_COMMAND);
    if (budget === null) return operation.run(this.#database, step);
    const cost = this.#charge(budget, step);
    if ('kind' in cost) return cost;
    if (operation.shortens) this.#turn.shortenAnswer(budget.maxAnswerBytes);
    const result = operation.run(this.#database, step);
    if (result.kind !== 'error') spend(this.#database, cost);
    return result;
  }

  #charge(budget: Budget, step: KvStep): Cost | KvError {
    this.#costTurn.begin(this.#turn.index);
    return budget.charge(this.#costDatabase, operationOf(step.op), step);
  }

  /**
   * Charges all steps of a command against the current state, and changes nothing. Returns the bytes by which they would grow it, or the first
   * refusal. This is only an estimate: it sees neither the commands in flight nor the writes of earlier steps.
   */
  estimate(command: KvCommand, limits: KvLimits): number | KvError {
    const budget = new Budget(this.#database, limits);
    let bytes = 0;
    for (const step of command.op === 'transaction' ? command.steps : [command]) {
      const cost = this.#charge(budget, step);
      if ('kind' in cost) return cost;
      bytes += cost.retainedBytes ?? 0;
    }
    return bytes;
  }

  /** At most so many of what has expired are removed, of each database. */
  #moveTo(time: number, most: number): void {
    this.#state.moveTo(time, most);
    this.#system.moveTo(time, most);
  }

  tick({ time, at }: KvContext): void {
    this.#turn.begin(at?.index ?? this.#turn.index + 1);
    this.#moveTo(time, REMOVED_BY_TICK);
  }

  nextDeadline(): number | null {
    const [first, second] = [this.#state.deadline, this.#system.deadline];
    return first === null || second === null ? (first ?? second) : Math.min(first, second);
  }

  query(query: KvQuery): KvResult {
    this.#turn.begin(this.#turn.index);
    return operationOf(query.op).run(this.#database, query);
  }

  /**
   * Answers a query with a bounded amount of work. A small result is returned directly. A large one is returned as a stream over the current
   * state, without the size limit of {@link query}; the caller must release the stream.
   *
   * @param defer streams even a small list, for a caller that could not send it yet.
   */
  read(query: KvQuery, defer = false): KvResult | KvStream {
    const operation = operationOf(query.op);
    this.#turn.begin(this.#turn.index);
    if (operation.list === undefined) return operation.run(this.#database, query);
    const listing = operation.list(this.#database, query);
    if (listing.kind === 'error') return listing;
    const result = defer ? null : smallResult(listing);
    if (result !== null) {
      listing.release?.();
      return result;
    }
    this.#state.freezeOpenCollections();
    return new KvStream(listing);
  }

  /** Streams the keys that exist now and that `matches` accepts: of all keys, or of those in `among`. The caller must release the stream. */
  keys(matches: KeyFilter, among?: readonly string[]): KvStream {
    return new KvStream(listKeys(this.#database.capture(), matches, among));
  }

  /** That the key goes on holding what it holds now, or that member of it: for a transaction. */
  conditionOn(key: string, member?: string): KvCondition {
    return conditionOn(key, this.#state, member);
  }

  /** Returns a watch without keys. The caller must release it. */
  watch(): KeyWatch {
    return new KeyWatch(this.#database.watches, this);
  }

  /** True if a transaction with that condition would be carried out now. */
  holds(condition: KvCondition): boolean {
    return holds(condition, this.#state, this.#system);
  }

  /**
   * Puts at most so many more keys into the order in which {@link scan} gives them. True if all are in it: until then there is
   * nothing to scan.
   */
  prepareScan(most: number): boolean {
    return this.#state.prepareScan(most);
  }

  /**
   * Looks at so many keys, or fewer if they are long. They are in the order of their hashes, from 0 to 2^32 - 1, which is the
   * same on every node and stays whatever comes and goes: a key that is there all the time is given once between `from` 0 and
   * `next` null.
   */
  scan(from: number, count: number): ScanPage {
    return this.#state.scan(from, count);
  }

  /**
   * Lets it keep strings in so many bytes of the heap while a snapshot or a capture is held; none, unless this is called. With
   * less it copies more memory then, which makes V8 collect its whole heap more often. What it holds is the same.
   */
  allowHeap(bytes: number): void {
    this.#state.spareHeap = bytes;
  }

  /** The state as it is now, held still, in O(1): what is applied later does not change it. */
  capture(): KvCapture {
    const { main, system, time } = this.#content();
    system.items.release();
    return new KvCapture(main.items, time, main.collections, system.collections);
  }

  createSnapshot(): Snapshot {
    return new KvSnapshot(this.#content());
  }

  #content(): KvContent {
    return { main: this.#state.content(), system: this.#system.content(), time: this.#state.time };
  }

  /** @throws RangeError if it is a version that is not known here. */
  emptySnapshot(version: number): Snapshot {
    if (version < 1 || version > KV_VERSION) {
      throw new RangeError(`version ${version} of the items of ${this.signature} is not known here`);
    }
    return new KvSnapshot(version);
  }

  installSnapshot(snapshot: Snapshot): void {
    invariant(snapshot instanceof KvSnapshot, 'a snapshot is installed where it comes from');
    const { main, system, time } = snapshot.content;
    this.#state.replace(main, time);
    this.#system.replace(system, time);
    // The entries that the snapshot replaces may have written any key.
    this.#database.watches.allWritten();
  }
}
