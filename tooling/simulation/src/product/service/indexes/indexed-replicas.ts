import type { ApplyContext } from '@smalti/core';
import type { RoundCall, ServiceHooks } from '@smalti/core-internal';
import type { MachineCommand } from '@smalti/machine';
import { callNameBytes, orderedInputCodec } from '@smalti/machine/internal';
import { CATALOG_KEY, SECRET_KEY } from '@smalti/machine/internal/offline';
import type { SimRandom } from '@smalti/simulator';
import type { TestNode } from 'smalti/internal';
import type { DrawnLimits } from '../../../limits/limit.ts';
import type { Cluster } from '../../cluster.ts';
import type { CardCode, CardObserver, Declaration, RawStore, Reader } from './cards.ts';
import { DEFINITIONS, Draws } from './draws.ts';
import {
  findDeclared,
  findIndex,
  type IndexCode,
  LoggedIndexes,
  type LoggedWrites,
  type Revision,
  readCatalog,
} from './logged-indexes.ts';
import {
  Answer,
  answerByScan,
  answerOfIndex,
  CARDS_PREFIX,
  type Card,
  cursorByScan,
  decode,
  hasDuplicate,
  type Read,
  type Row,
  type Secret,
} from './scan.ts';

const DEFAULT_MAX_SORTED_ROWS = 2_000;
const DEFAULT_MAX_REJECTED_ROWS = 1_000;
const MAX_SECRET_DELAY_MS = 60_000;

/** The members of a service's state machine that this file uses, besides its hooks. */
export interface Replica extends ServiceHooks {
  readonly store: RawStore;
  apply(command: LoggedWrites, context: ApplyContext): unknown;
  createSnapshot(): RawStore;
}

/** The result of a live query's last run. It is null while a run is due. */
interface LiveResult {
  readonly read: Read;
  last: { answer?: string } | null;
}

/** Gives each process of a node its indexes and its release, and checks every answer of its indexes. */
export class IndexedReplicas implements CardObserver {
  readonly log: LoggedIndexes;
  readonly draws: Draws;
  /** These nodes get the older release at their next start. */
  readonly rollbacks = new Set<string>();
  /** True once no node may get the older release any more. */
  isUpgraded = false;
  /** Called when the leader has committed a step of its background work. */
  onStep: (() => void) | null = null;
  readonly #cluster: Cluster;
  readonly #limits: DrawnLimits;
  readonly #random: SimRandom;
  /** The code of each node's newest process. */
  readonly #codes = new Map<string, IndexCode>();
  readonly #cardsByStoredValue = new Map<string, Card>();
  /** True if a read has been refused in the run of the current command. */
  #hasRefusedRead = false;
  /** No step writes the secret of cursors before this time. The first step sets it. */
  #secretDueAt: number | undefined;

  constructor(cluster: Cluster, limits: DrawnLimits) {
    this.#cluster = cluster;
    this.#limits = limits;
    this.#random = cluster.world.sim.random.fork(`indexes ${cluster.prefix}`);
    this.log = new LoggedIndexes(cluster.world);
    const maxRejected =
      (limits['machine/page-scan:MAX_REJECTED_ROWS'] as number) ?? DEFAULT_MAX_REJECTED_ROWS;
    this.draws = new Draws(this.#random, () => this.log.current.rows, maxRejected);
  }

  get olderNodes(): TestNode[] {
    return this.#cluster.durable.filter(({ id }) => this.#codes.get(id)?.isOlderRelease);
  }

  /** Draws the code of a node's next process, regardless of its last. */
  drawCode(node: TestNode): CardCode {
    const [{ world }, random] = [this.#cluster, this.#random];
    // An archive seed has no fault that rolls a node back.
    const isRolledBack = this.rollbacks.delete(node.id) || random.chance(world.plan.archive ? 0.25 : 0.08);
    const isOlderRelease = isRolledBack && !this.isUpgraded && this.#cluster.durable.includes(node);
    const share = isOlderRelease ? 0 : random.pick([0, 0.5, 0.5, 0.8, 1]);
    const declarations = DEFINITIONS.filter(() => random.chance(share)).map(
      ({ fields, mayBeUnique }, at): Declaration => ({
        // So a name moves to other fields, and the same fields get another name.
        name: `index${at}`,
        fields,
        isUnique: mayBeUnique && random.chance(0.5),
      }),
    );
    const list = declarations.map(({ fields, isUnique }) => `${isUnique ? 'unique ' : ''}${fields}`);
    world.note(
      node.id,
      isOlderRelease ? 'has the older release' : `declares the indexes [${list.join('; ')}]`,
    );
    this.#codes.set(node.id, { declarations, isOlderRelease });
    return { declarations, observer: this };
  }

  /** Connects a replica with the code that {@link drawCode} has returned last for its node. */
  observe({ id }: TestNode, replica: Replica): void {
    const code = this.#codes.get(id) as IndexCode;
    const [apply, prepare] = [replica.apply.bind(replica), replica.prepare.bind(replica)];
    const liveResults = observeLiveResults(replica);
    replica.prepare = (calls, maxBytes) => {
      this.#hasRefusedRead = false;
      for (const { at } of calls.map(({ context }) => context)) {
        this.log.leaders.set(at.term, code);
        this.log.runsWithUsableIndexes.delete(`${at.term} ${at.index}`);
      }
      return prepare(
        calls.map((call) => this.#delaySecret(call)),
        maxBytes,
      );
    };
    replica.apply = (command, context) => {
      if (this.log.commit(command, context.at) && command.name === '@index') this.onStep?.();
      const result = apply(command, context);
      const revision = this.log.revisionAfter(context.at.index);
      if (revision !== undefined)
        for (const each of liveResults.values()) this.#checkUnmarked(id, code, each, revision);
      return result;
    };
    if (code.isOlderRelease) imitateOlderRelease(replica);
  }

  onAnswer(reader: Reader, read: Read, answer: string, store: RawStore, cursor?: string): void {
    const { world } = this.#cluster;
    const [rows, index] = [this.scan(store), findIndex(readCatalog(store), read.fields)];
    const isBuilt = index !== undefined && index.phase !== 'building';
    const storedSecret = store.get(SECRET_KEY);
    const expected = answerOfIndex(rows, read, decodeSecret(storedSecret));
    this.#hasRefusedRead ||= answer === Answer.notReady;
    // A leader never distrusts the indexes of its own fork.
    const mayBeUnusable = !isBuilt || reader.endsWith('query');
    if (answer === Answer.notReady && mayBeUnusable && this.#mayRefuseToSort(rows, store))
      world.count(`index not ready for a ${reader}`);
    else if (answer !== expected)
      world.fail(
        'indexes-equal-scans',
        `${describe(reader, read)} has ${answer}, but a scan has ${expected}`,
      );
    else if (isBuilt) this.#countAnswer(reader, read, answer);
    else world.count('index answer by a sort');
    if (cursor === undefined || answer !== expected) return;
    const isPlain = storedSecret === undefined;
    if (!isPlain && cursor.includes('.'))
      world.fail('cursors-are-opaque', `${describe(reader, read)} returns the plain cursor ${cursor}`);
    // No caller sees the cursors of a secret that is never committed.
    if (isPlain || storedSecret === this.log.current.storedSecret)
      this.draws.addCursor(read.fields, cursorByScan(rows, read, cursor, isPlain));
  }

  onEdited({ term, index }: ApplyContext['at'], writtenKeys: readonly string[], store: RawStore): void {
    const unique = readCatalog(store).indexes.filter(({ isUnique }) => isUnique);
    const rows = unique.length === 0 ? [] : this.scan(store);
    const isDuplicate = (row: Row) => unique.some(({ fields }) => hasDuplicate(rows, fields, row));
    const hasAny = rows.some((row) => writtenKeys.includes(row[0]) && isDuplicate(row));
    this.log.runsWithDuplicates[hasAny ? 'add' : 'delete'](`${term} ${index}`);
    const mayWait = unique.some(({ phase }) => phase === 'building') && this.#mayRefuseToSort(rows, store);
    if (!mayWait && !this.#hasRefusedRead) this.log.runsWithUsableIndexes.add(`${term} ${index}`);
    this.#hasRefusedRead = false;
  }

  /** Returns the rows of the cards in a state. */
  scan(store: RawStore): Row[] {
    const rows: Row[] = [];
    for (const [key, stored] of store.entries(CARDS_PREFIX, false)) {
      if (!key.startsWith(CARDS_PREFIX)) break;
      const card = this.#cardsByStoredValue.get(stored) ?? decode<Card>(stored);
      this.#cardsByStoredValue.set(stored, card);
      rows.push([key.slice(CARDS_PREFIX.length), card]);
    }
    return rows;
  }

  #countAnswer(reader: Reader, read: Read, answer: string): void {
    const { world } = this.#cluster;
    world.count(`index answer to a ${reader}`);
    world.count(`index answer of ${read.method}`);
    const cursors = [read.after, read.until, read.before].filter((each) => each !== undefined);
    const form = cursors.some(({ side }) => side === 'plain') ? 'plain' : 'opaque';
    if (answer === Answer.invalidCursor) world.count(`index page that refuses its ${form} cursor`);
    else if (cursors.length > 0) {
      if (cursors.length === 2) world.count('index page between two cursors');
      if (read.filter !== undefined)
        world.count(`index page with a filter ${read.before ? 'before' : 'after'} a cursor`);
      if (form === 'plain' && this.log.current.storedSecret !== undefined)
        world.count('index page with an older plain cursor');
    }
    if (answer === Answer.ofPage([], 'a new cursor')) world.count('index page that stops without a row');
    if (answer === Answer.severalRows) world.count('index with an older duplicate');
  }

  /**
   * A state that is older than its secret gets it from the leader's first step. That step fails for a while,
   * as on a leader that cannot log it yet, so that the group issues plain cursors.
   */
  #delaySecret(call: RoundCall): RoundCall {
    const { world, isChecking } = this.#cluster;
    if (isChecking || this.log.current.storedSecret !== undefined) return call;
    if (String.fromCharCode(...(callNameBytes(call.command) ?? [])) !== '@index') return call;
    this.#secretDueAt ??= world.sim.now + this.#random.between(0, MAX_SECRET_DELAY_MS);
    return world.sim.now < this.#secretDueAt ? { ...call, mayRun: false } : call;
  }

  #mayRefuseToSort(rows: readonly Row[], store: RawStore): boolean {
    const limitOf = (name: string) => this.#limits[`machine/entry-reads:${name}`] as number | undefined;
    if (rows.length > (limitOf('MAX_SORTED_ROWS') ?? DEFAULT_MAX_SORTED_ROWS)) return true;
    const bytes = rows.reduce((sum, [key]) => sum + (store.get(CARDS_PREFIX + key) as string).length, 0);
    const maxBytes = limitOf('MAX_SORTED_PAGED_BYTES') ?? Number.POSITIVE_INFINITY;
    return this.#cluster.shape.service?.isPaged === true && bytes > maxBytes;
  }

  /** A live query that an entry has not marked keeps its result, which must therefore still be right. */
  #checkUnmarked(id: string, code: IndexCode, { read, last }: LiveResult, revision: Revision): void {
    const { world } = this.#cluster;
    if (last?.answer === undefined || last.answer === Answer.notReady) return;
    const { rows, storedSecret } = revision;
    const expected = findDeclared(code.declarations, read.fields)
      ? answerOfIndex(rows, read, decodeSecret(storedSecret))
      : answerByScan(rows, read);
    if (last.answer !== expected)
      world.fail(
        'live-queries-follow',
        `${describe('live query', read)} on ${id} keeps ${last.answer}, but a scan has ${expected}`,
      );
    world.count('index result that outlasts a write');
  }
}

export function describe(reader: Reader, { method, fields, ...rest }: Read): string {
  const text = JSON.stringify(rest, (_, value) => (typeof value === 'bigint' ? `${value}n` : value));
  return `the ${method} by ${fields} in a ${reader} with ${text}`;
}

export function decodeSecret(stored: string | undefined): Secret | undefined {
  return stored === undefined ? undefined : decode(stored);
}

/** Returns the open live queries of the cards on a replica, by their tracked calls. */
function observeLiveResults(replica: Replica): ReadonlyMap<unknown, LiveResult> {
  const [track, ask] = [replica.track.bind(replica), replica.ask.bind(replica)];
  const results = new Map<unknown, LiveResult>();
  replica.track = (call, onStale, share) => {
    if (call.name !== 'followCards') return track(call, onStale, share);
    const result: LiveResult = {
      read: orderedInputCodec.decode((call as MachineCommand).input) as Read,
      last: null,
    };
    const mark = (): void => {
      result.last = null;
      onStale();
    };
    const tracked = track(call, mark, share);
    results.set(tracked.query, result);
    const close = (): void => {
      results.delete(tracked.query);
      tracked.close();
    };
    return { ...tracked, close };
  };
  replica.ask = (query, done, asker) => {
    const result = results.get(query);
    if (result === undefined) return ask(query, done, asker);
    const run: LiveResult['last'] = {};
    // The writes between a pinned state and the run mark nothing.
    result.last = asker?.state ? null : run;
    const record: typeof done = (outcome, ms) => {
      if ('bytes' in outcome) run.answer = outcome.decode() as string;
      done(outcome, ms);
    };
    ask(query, record, asker);
  };
  return results;
}

/**
 * Makes a replica that declares no index stand in for release 0.7.0. Its rounds do not see the catalog, so
 * they log rows without entries and without a stamp, and enforce no uniqueness. It logs no background work.
 */
function imitateOlderRelease(replica: Replica): void {
  const { createSnapshot, prepare, lead } = replica;
  const createFork = (): RawStore => {
    const fork = createSnapshot.call(replica);
    const get = fork.get.bind(fork);
    return Object.assign(fork, { get: (key: string) => (key === CATALOG_KEY ? undefined : get(key)) });
  };
  replica.prepare = (calls, maxBytes) => {
    replica.createSnapshot = createFork;
    try {
      return prepare.call(replica, calls, maxBytes);
    } finally {
      replica.createSnapshot = createSnapshot;
    }
  };
  replica.lead = (leadership) => {
    const execute: typeof leadership.execute = (call, ...rest) =>
      (call as MachineCommand).name === '@index'
        ? Promise.resolve({ result: false } as never)
        : leadership.execute(call, ...rest);
    lead.call(replica, Object.create(leadership, { execute: { value: execute } }));
  };
}
