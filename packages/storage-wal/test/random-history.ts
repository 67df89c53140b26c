import {
  type Entry,
  EntryKind,
  type GroupLog,
  type Index,
  type LogStore,
  type SmaltiError,
  toGroupId,
} from '@smalti/core';
import { SimRandom, simHasher } from '@smalti/simulator';
import {
  applyChange,
  type Change,
  type Content,
  type Contents,
  EMPTY_LOG,
  formatContent,
  formatContents,
  formatLog,
  lastOf,
  submit,
} from './model.ts';
import { RandomChanges } from './random-changes.ts';
import { CallbackResult, World } from './world.ts';

/** The parameters of a random history. */
export interface HistoryOptions {
  readonly groups: number;
  readonly rounds: number;
  readonly segmentBytes?: number;
  readonly maxBatchBytes?: number;
}

interface InFlight {
  readonly group: number;
  readonly change: Change;
  readonly after: Contents;
}

/**
 * Runs a store with a few groups through writes, full disks, kills, power losses and interrupted starts, and
 * compares it with a model of the permitted contents. Throws at the first difference. The same seed produces
 * the same history.
 */
export class RandomHistory {
  readonly #random: SimRandom;
  readonly #changeGenerator: RandomChanges;
  readonly #world: World;
  readonly #groupCount: number;
  readonly #roundCount: number;
  /** The contents that the store has acknowledged as durable. */
  #durable: Contents;
  /** The changes submitted on top of the durable contents, in order. */
  #inFlight: InFlight[] = [];
  /**
   * Contents that a partly failed write may have left on disk. A restart may find any of them, until a later
   * write succeeds.
   */
  #possibleContents = new Map<string, Contents>();
  #store: LogStore | null = null;
  #logs: GroupLog[] = [];
  #refusedChanges: InFlight[] = [];
  #isClosing = false;
  #wasFull = false;
  #problem: Error | null = null;
  #readsInFlight = 0;
  /** Counts each kind of event, to check that the test exercises it. */
  readonly counts: Record<string, number> = {};

  constructor(seed: number | string, options: HistoryOptions) {
    const { groups, rounds, segmentBytes = 8192, maxBatchBytes = 4096 } = options;
    this.#random = new SimRandom(`history ${seed}`);
    this.#changeGenerator = new RandomChanges(this.#random);
    this.#world = new World(`world ${seed}`, { segmentBytes, maxBatchBytes });
    this.#groupCount = groups;
    this.#roundCount = rounds;
    this.#durable = Array.from({ length: groups }, () => EMPTY_LOG);
  }

  run(): void {
    this.#open();
    for (let round = 0; round < this.#roundCount; round++) {
      const kind = this.#random.next();
      if (kind < 0.12) this.#stopAndRestart(() => this.#killOrCrash());
      else if (kind < 0.16) this.#stopAtOperation();
      else if (kind < 0.2) this.#close();
      else if (kind < 0.27) this.#fillDisk();
      else if (kind < 0.3) this.#failWrite();
      else if (kind < 0.36) this.#freeDisk();
      else this.#runBurst();
      this.#throwIfFailed();
    }
    this.#stopAndRestart(() => this.#killOrCrash());
  }

  get #current(): Contents {
    return this.#inFlight.at(-1)?.after ?? this.#durable;
  }

  #countEvent(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  #fail(what: string): void {
    this.#problem ??= new Error(what);
  }

  #throwIfFailed(): void {
    if (this.#problem !== null) throw this.#problem;
  }

  #runBurst(): void {
    for (let left = 1 + this.#random.below(7); left > 0; left--) {
      if (this.#random.chance(0.2)) this.#read();
      else if (this.#random.chance(0.05)) this.#probe();
      else this.#submit();
    }
    if (this.#random.chance(0.7)) this.#runUntilIdle();
    else for (let steps = this.#random.below(60); steps > 0; steps--) this.#world.sim.step();
  }

  #runUntilIdle(): void {
    const { sim } = this.#world;
    const idle = (): boolean =>
      this.#problem !== null || (this.#inFlight.length === 0 && this.#readsInFlight === 0);
    if (!sim.runUntilSync(idle, 600_000)) this.#fail('something was never told');
    this.#throwIfFailed();
  }

  #submit(): void {
    const group = this.#random.below(this.#groupCount);
    const log = this.#logs[group] as GroupLog;
    const before = this.#current;
    const change = this.#changeGenerator.next(before[group] as Content);
    const after = before.with(group, applyChange(before[group] as Content, change));
    const operation: InFlight = { group, change, after };
    this.#inFlight.push(operation);
    this.#countEvent(change.kind);
    const store = this.#store;
    let reported = false;
    submit(log, change, (error) => {
      if (reported) this.#fail('told twice');
      reported = true;
      if (store !== this.#store) this.#fail('told after the end of its process');
      this.#settle(operation, error);
    });
    this.#compareGetters(group);
  }

  #settle(operation: InFlight, error: SmaltiError | null): void {
    if (error?.code === 'STORAGE_FULL') {
      this.#onRefused(operation);
      return;
    }
    if (error !== null) this.#fail(`${error.code}: ${error.message}`);
    if (this.#inFlight.shift() !== operation) this.#fail('told out of order');
    this.#durable = operation.after;
    const { change } = operation;
    const isEmpty = change.kind === 'write' && Object.keys(change.write).length === 0;
    if (!isEmpty && change.kind !== 'prune') this.#possibleContents.clear();
  }

  /**
   * Handles a refused operation. The first refusal also refuses every later operation, and their callbacks
   * must run in order.
   */
  #onRefused(operation: InFlight): void {
    this.#countEvent('refused');
    if (!this.#refusedChanges.includes(operation)) {
      if (this.#inFlight[0] !== operation) this.#fail('refused out of order');
      // A partly failed write may have left its whole batch on disk, and that batch is some prefix of the
      // refused operations.
      for (const { after } of this.#inFlight) this.#possibleContents.set(formatContents(after), after);
      this.#refusedChanges = this.#inFlight;
      this.#inFlight = [];
      for (let group = 0; group < this.#groupCount; group++) this.#compareGetters(group);
    }
    if (this.#refusedChanges.shift() !== operation) this.#fail('refusals out of order');
  }

  #compareGetters(group: number): void {
    const log = this.#logs[group] as GroupLog;
    const content = this.#current[group] as Content;
    const last = lastOf(content);
    const runs: string[] = [];
    let term = 0;
    for (const entry of content.entries) {
      if (entry.term !== term) runs.push(`${entry.index}:${entry.term}`);
      term = entry.term;
      if (log.termAt(entry.index) !== entry.term) this.#fail(`the term at ${entry.index}`);
    }
    const output = `${formatLog(log, [])} ${log.last.index}:${log.last.term} ${log.terms.map((run) => `${run.first}:${run.term}`)}`;
    const meant = `${formatContent({ ...content, entries: [] })} ${last.index}:${last.term} ${runs}`;
    if (output !== meant) this.#fail(`the getters say\n${output}\nand it should be\n${meant}`);
    if (log.termAt((last.index + 1) as Index) !== undefined) this.#fail('a term behind the end');
    const configurations = content.entries.filter(({ kind }) => kind === EntryKind.configuration);
    const known = log.configurations.filter(({ index }) => index > content.base.index);
    if (known.map(({ index }) => index).join() !== configurations.map(({ index }) => index).join())
      this.#fail('the configurations differ');
    let bytes = 0;
    for (const { frame } of content.entries) bytes += frame.length;
    if (log.bytes !== bytes) this.#fail(`${log.bytes} bytes instead of ${bytes}`);
  }

  #read(): void {
    const group = this.#random.below(this.#groupCount);
    const { base, entries } = this.#current[group] as Content;
    const first = base.index + this.#random.below(entries.length + 2);
    const until = first + this.#random.below(12) - 1;
    const maxBytes = this.#random.pick([0, 300, 1500, 1e9]);
    const within = entries.filter(({ index }) => index >= first && index <= until);
    let bytes = 0;
    const wanted = within.filter(({ frame }, at) => {
      bytes += frame.length;
      return at === 0 || bytes <= maxBytes;
    });
    this.#countEvent('read');
    this.#readsInFlight += 1;
    (this.#logs[group] as GroupLog).read(first as Index, until as Index, maxBytes, (error, found) => {
      this.#readsInFlight -= 1;
      if (error !== null) this.#fail(`a read: ${error.code}: ${error.message}`);
      else if (formatEntries(found) !== formatEntries(wanted))
        this.#fail(
          `read ${first} to ${until} gave ${formatEntries(found)} instead of ${formatEntries(wanted)}`,
        );
    });
  }

  #probe(): void {
    this.#logs[0]?.probe(this.#random.below(5000), (error) => {
      this.#countEvent(error === null ? 'probe' : 'probe full');
      if (error?.code === 'STORAGE_CLOSED' && this.#isClosing) return;
      if (error !== null && (error.code !== 'STORAGE_FULL' || !this.#wasFull))
        this.#fail(`a probe: ${error.code}: ${error.message}`);
    });
  }

  #fillDisk(): void {
    const { disk } = this.#world.node;
    disk.capacity = disk.used + this.#random.below(3) * 4096;
    disk.copyOnWrite = this.#random.chance(0.5);
    this.#wasFull = true;
    this.#countEvent('full');
    if (disk.copyOnWrite) this.#countEvent('full where nothing is written in place');
  }

  #freeDisk(): void {
    const { disk } = this.#world.node;
    disk.capacity = Number.POSITIVE_INFINITY;
    disk.clearFaults();
  }

  #failWrite(): void {
    const { disk } = this.#world.node;
    const paths = disk.paths().filter((path) => path.startsWith('wal-'));
    const segment = paths[paths.length - 1 - this.#random.below(2)] ?? 'wal-0000000001.log';
    const path = this.#random.chance(0.3) ? 'hard-state' : segment;
    const kind = this.#random.pick(['write', 'sync'] as const);
    disk.fail({ kind, code: 'full', path });
    this.#wasFull = true;
    this.#countEvent(path === segment ? `failed ${kind}` : 'failed second file');
  }

  /** Stops the process at a random disk operation of the next burst. */
  #stopAtOperation(): void {
    const { disk } = this.#world.node;
    const at = disk.operations + 1 + this.#random.below(25);
    const stage = this.#random.pick(['submitted', 'applied'] as const);
    let stopped = false;
    const end = disk.onOperation((operation, now) => {
      if (stopped || operation.sequence < at || now !== stage) return;
      stopped = true;
      this.#killOrCrash();
    });
    for (let left = 10; left > 0 && !stopped; left--) {
      this.#submit();
      for (let steps = this.#random.below(20); steps > 0 && !stopped; steps--) this.#world.sim.step();
    }
    end();
    this.#stopAndRestart(() => {
      if (!stopped) this.#killOrCrash();
    });
  }

  #killOrCrash(): void {
    const { node } = this.#world;
    if (this.#random.chance(0.35)) node.kill();
    else node.crash({ random: this.#random.fork(`crash ${node.disk.operations}`) });
  }

  #close(): void {
    const reported = new CallbackResult<void>();
    const store = this.#store as LogStore;
    this.#isClosing = true;
    store.close(reported.done);
    const idle = (): boolean => reported.settled && this.#inFlight.length === 0;
    if (!this.#world.sim.runUntilSync(idle, 600_000)) this.#fail('close was never told');
    this.#countEvent('close');
    this.#stopAndRestart(() => {
      if (this.#random.chance(0.5)) this.#killOrCrash();
      else this.#world.node.restart();
    });
  }

  /** Stops and restarts the process. Some starts are interrupted. */
  #stopAndRestart(stop: () => void): void {
    this.#store = null;
    this.#isClosing = false;
    stop();
    this.#throwIfFailed();
    this.#readsInFlight = 0;
    this.#freeDisk();
    for (let tries = 0; tries < 4 && this.#random.chance(0.3); tries++) this.#interruptedStart();
    this.#open();
  }

  /**
   * The doubt flag (possible log loss) is stored twice, and counts as cleared only when both copies are
   * cleared. It may therefore still be set if the write that clears it was in flight.
   */
  #stillDoubtful(contents: Contents): Contents {
    return contents.map((content, group) => {
      const isDoubtful =
        (this.#logs[group] as GroupLog).hardState.doubt && this.#durable[group]?.hardState.doubt;
      return isDoubtful ? { ...content, hardState: { ...content.hardState, doubt: true } } : content;
    });
  }

  #interruptedStart(): void {
    const { node, sim } = this.#world;
    node.restart();
    const reported = new CallbackResult<LogStore | null>();
    this.#world.opening()(reported.done);
    const at = node.disk.operations + this.#random.below(30);
    let stopped = false;
    const end = node.disk.onOperation((operation) => {
      if (stopped || operation.sequence < at) return;
      stopped = true;
      this.#killOrCrash();
    });
    while (!stopped && !reported.settled && sim.step());
    end();
    if (reported.error !== null) this.#fail(`${reported.error.code}: ${reported.error.message}`);
    this.#throwIfFailed();
    this.#countEvent('interrupted start');
    if (!stopped) this.#killOrCrash();
  }

  #open(): void {
    const { node } = this.#world;
    if (!node.running) node.restart();
    this.#store = this.#world.open();
    this.#logs = [];
    for (let group = 0; group < this.#groupCount; group++) {
      const id = toGroupId(`${group + 10}`.padStart(2, '0').repeat(32));
      this.#logs.push(this.#world.openLog(this.#store, id));
    }
    const found = this.#logs.map((log) => formatLog(log, this.#world.read(log))).join('\n');
    const allowed = [
      this.#durable,
      ...this.#inFlight.map(({ after }) => after),
      ...this.#possibleContents.values(),
    ];
    const match = allowed
      .map((contents) => this.#stillDoubtful(contents))
      .find((contents) => formatContents(contents) === found);
    if (match === undefined) {
      const lines = allowed.map(formatContents).join('\n-- or --\n');
      throw new Error(`after a restart there is\n${found}\nand what may be there is\n${lines}`);
    }
    this.#durable = match;
    this.#inFlight = [];
    this.#refusedChanges = [];
    this.#possibleContents.clear();
    for (let group = 0; group < this.#groupCount; group++) this.#compareGetters(group);
    this.#throwIfFailed();
    this.#countEvent('start');
  }
}

function formatEntries(entries: readonly Entry[]): string {
  return entries
    .map(({ index, term, stamp, frame }) => `${index}:${term}#${stamp}.${simHasher.crc32(frame)}`)
    .join(' ');
}
