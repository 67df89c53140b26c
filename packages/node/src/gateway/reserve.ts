import type { KvCommand, KvMachine } from '@smalti/keyspace';
import { completedJobs, type Demands, type KvTransaction, lighten } from '@smalti/keyspace/internal';
import { type KvMemory, UNSHARED_FRACTION } from '../memory/kv-memory.ts';

/**
 * While a voter is out of memory, operations that must keep working may still grow the state by this fraction
 * of the limit, and by at least `MIN_RESERVE_BYTES`.
 */
const RESERVE_SHARE = 1 / 16;
const MIN_RESERVE_BYTES = 4 * 1024 * 1024;

/**
 * A row of the operation table names the first five kinds. A `firstStep` is the first record of a queue's
 * oldest running job. The others are transactions: a `completing` one completes a job, and a `shrinking` one
 * has not grown the state in a dry run.
 */
type CommandKind = NonNullable<Demands['reserve']>['kind'] | 'firstStep' | 'completing' | 'shrinking';

/** The share of the reserve that each kind of command may use. */
const SHARE_BY_KIND: Readonly<Record<CommandKind, number>> = {
  bulk: /* mark: bulk-share */ 1 / 4,
  counting: 1 / 4,
  steps: 3 / 8,
  limited: 1 / 2,
  draining: 1,
  // The rest of `limited` is left to half-finished jobs.
  firstStep: 7 / 16,
  completing: 1 / 2,
  shrinking: 3 / 4,
};
/** The holder of a ticket gets this fraction of each share. */
const TICKET_FRACTION = 1 / 2;
/** A dry run gives up after this much work, which takes about 20 ms. */
const MAX_DRY_RUN_WORK = 20_000;
const DRY_RUN_SPARE_BYTES = 16 * 1024 * 1024;
const MAX_WARNED_LEASES = 10_000;
/** The search for a half-finished job ends after this many jobs. */
const MAX_EXAMINED_JOBS = 10_000;

/** The bytes that a command in flight may take from the reserve. */
export interface Draw {
  readonly bytes: number;
  readonly by: 'operation' | 'transaction';
}

/** The caller of a command, and the memory that it has without the reserve. */
export interface Caller {
  /** True for the holder of a ticket. */
  readonly isLimited: boolean;
  readonly freeBytes: number;
}

type Memory = Pick<KvMemory, 'tightest' | 'grownWhileFull' | 'grownInAll'>;

/**
 * The bounded memory on which a backlog is drained. What transactions add is not charged to single
 * operations, so that no handler can stop takes, locks or schedules, even if several nodes admit its
 * transactions at once.
 */
export class Reserve {
  readonly #memory: () => Memory | undefined;
  readonly #inFlightBytes: Record<Draw['by'], number> = { operation: 0, transaction: 0 };
  /** The fencing tokens of the leases whose first step was refused once. */
  readonly #warnedLeases = new Set<number>();

  constructor(memory: () => Memory | undefined) {
    this.#memory = memory;
  }

  /** The bytes that the commands in flight may take. */
  get drawnBytes(): number {
    return this.#inFlightBytes.operation + this.#inFlightBytes.transaction;
  }

  /** Returns the bytes that a command of this kind may add. They are negative if its share is overdrawn. */
  leftFor(kind: CommandKind, { isLimited, freeBytes }: Caller): number {
    const memory = this.#memory();
    const { bytes: belowLimit = 0, limit = 0 } = memory?.tightest ?? {};
    // What a completing transaction adds is lasting, and each restart forgets the measured growth. So only
    // the smallest reserve is granted to a group that is already a whole reserve beyond its limit.
    const isSpent = kind === 'completing' && belowLimit < -limit * RESERVE_SHARE;
    const size = Math.max(isSpent ? 0 : limit * RESERVE_SHARE, MIN_RESERVE_BYTES);
    const share = size * SHARE_BY_KIND[kind] * (isLimited ? TICKET_FRACTION : 1);
    const isTransaction = kind === 'completing' || kind === 'shrinking';
    const inFlight = this.#inFlightBytes.operation + (isTransaction ? this.#inFlightBytes.transaction : 0);
    // A simulated node that does not measure its growth could not bound transactions or ticket holders, so
    // they get no share.
    const grown = usedReserveBytes(memory, isTransaction, isLimited && kind !== 'draining') ?? share;
    // Every delete of a member refills a measured share, so the lasting data of ticket holders would displace
    // that of members bit by bit.
    const trespass = isLimited && kind === 'completing' ? limit * UNSHARED_FRACTION - belowLimit : 0;
    return freeBytes + share - inFlight - Math.max(grown, trespass);
  }

  /**
   * Like {@link leftFor} for a step of `bytes` that exceeds the share of steps. It returns 0 except for the
   * oldest jobs of a queue.
   *
   * A `firstStep` gets 0 the first time for each lease. That refusal is backpressure: the worker then runs
   * half-finished jobs before new ones. With a `queueConcurrency` of 1, it would otherwise notice the
   * shortage only when its one job is stuck.
   */
  leftForOldest(
    step: Extract<KvCommand, { readonly op: 'savestep' }>,
    bytes: number,
    machine: KvMachine,
    caller: Caller,
  ): number {
    const [first, most] = [this.leftFor('firstStep', caller), this.leftFor('limited', caller)];
    if (machine.isOldestWithSteps(step)) return most;
    if (!machine.isOldestRunning(step)) return 0;
    if (this.#warnedLeases.has(step.token)) {
      const needsRest = bytes > first && bytes <= most;
      // Without a half-finished job, keeping the rest would stop the queue for good.
      return needsRest && !machine.hasHalfFinishedJob(step.name, MAX_EXAMINED_JOBS) ? most : first;
    }
    if (this.#warnedLeases.size === MAX_WARNED_LEASES) this.#warnedLeases.clear();
    this.#warnedLeases.add(step.token);
    return 0;
  }

  /**
   * Decides on a transaction that may free memory, and for which the free memory is too small. Returns null
   * to refuse it.
   *
   * @param bytes an upper estimate of what its steps add.
   */
  drawFor(
    transaction: KvCommand & KvTransaction,
    bytes: number,
    machine: KvMachine,
    caller: Caller,
  ): Draw | null {
    const jobs = completedJobs(transaction);
    const needed = jobs.reduce((left, job) => left - machine.jobBytes(job), bytes);
    if (needed <= 0) return { bytes: 0, by: 'transaction' };
    // The result of a job is not worth the reserve.
    if (lighten(transaction) !== null) return null;
    if (jobs.length > 0 && needed <= this.leftFor('completing', caller))
      return { bytes: needed, by: 'transaction' };
    if (bytes > this.#maxDryRunBytes) return null;
    // A dry run does not see the commands in flight, which may delete the same data. So this way needs a
    // bound too.
    if (this.leftFor('shrinking', caller) <= 0 || !shrinksInDryRun(transaction, machine)) return null;
    return { bytes: needed, by: 'transaction' };
  }

  /**
   * A dry run builds all that the arguments add while the state still has what they replace, and no budget is
   * charged for that. It may build one reserve, and estimates are twice the size.
   */
  get #maxDryRunBytes(): number {
    return 2 * Math.max((this.#memory()?.tightest?.limit ?? 0) * RESERVE_SHARE, MIN_RESERVE_BYTES);
  }

  /**
   * Counts a draw while its command is in flight. Once the command is applied, its real growth is measured.
   */
  hold({ by, bytes }: Draw): void {
    this.#inFlightBytes[by] += bytes;
  }

  release({ by, bytes }: Draw): void {
    this.#inFlightBytes[by] -= bytes;
  }
}

/** @param startsEarly is true if the reserve is in use as soon as the memory of ticket holders is full. */
function usedReserveBytes(
  memory: Memory | undefined,
  isTransaction: boolean,
  startsEarly: boolean,
): number | undefined {
  if (startsEarly) return memory?.grownInAll?.whileShort;
  if (/* mark: counts-transactions */ isTransaction) return memory?.grownInAll?.whileFull;
  return memory?.grownWhileFull ?? 0;
}

/** Returns true if the steps succeed on a copy of this node's state, and do not make it larger. */
function shrinksInDryRun({ steps }: KvTransaction, machine: KvMachine): boolean {
  const fork = machine.fork();
  try {
    const before = fork.memory;
    const limits = {
      work: MAX_DRY_RUN_WORK,
      allowance: 0,
      spent: fork.spentBytes,
      spare: DRY_RUN_SPARE_BYTES,
    };
    const command = { op: 'transaction', whole: true, conditions: [], steps, limits } as const;
    const result = fork.apply(command, { time: fork.time });
    return result.kind === 'results' && result.results.at(-1)?.kind !== 'error' && fork.memory <= before;
  } finally {
    fork.release();
  }
}
