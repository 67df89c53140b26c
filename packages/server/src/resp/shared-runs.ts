import { type Clock, type Scheduler, SmaltiError, type Timer } from '@smalti/core';
import type { KvHandle, KvService } from '@smalti/node/internal';
import { NodeScheduler, nodeClock } from '@smalti/platform-node';
import { ActiveClients, type LastSent } from './active-clients.ts';
import type { RespLimits } from './limits.ts';
import { Steps } from './steps.ts';

/** Told before anybody is told of a result: with the steps if they are to be sent by themselves, because of what others were. */
type Over = (refused: Steps | null) => void;

interface Run {
  readonly steps: Steps;
  readonly over: Over;
}

/** What is longer together is sent in several parts: one that is applied holds up all else for as long. */
const MOST_BYTES = 64 * 1024;

/**
 * While so many are under way, others gather until these are answered: an entry costs every node more than what is in it. Of fewer
 * clients each would wait for another's disk, while processors have nothing to do.
 */
const MANY = 8;
/** The longest that commands gather for that, in milliseconds: little beside an answer where disks or lines are slow. */
const GATHER_MS = 4;
/**
 * While so many others are likely to send something soon they are waited for, until so many milliseconds after something was sent or
 * answered: fewer entries have more commands each, and leave processors time for what else there is.
 */
const OTHERS = 16;
const APART_MS = 2;
/** For less no timer is set. */
const LEAST_MS = 0.3;

/**
 * What connections have sent in one turn of the event loop, or while many others wait for their answers, goes to the group as one
 * command, in the order in which it came. All of them learn the same if it is not known what became of it.
 */
export class SharedRuns {
  readonly #service: Pick<KvService, 'group'>;
  readonly #scheduler: Scheduler;
  readonly #clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly #limits: Pick<RespLimits, 'maxOutstanding' | 'maxOutstandingBytes' | 'maxBulkBytes'>;
  #handle: KvHandle | null = null;
  #runs: Run[] = [];
  #bytes = 0;
  /** What has not been answered, and its bytes. */
  #calls = 0;
  #callBytes = 0;
  /** Connections whose commands are in these. */
  #underWay = 0;
  /** Runs out while others gather, at that time. */
  #gathering: Timer | null = null;
  #gathersUntil = 0;
  /** At the end of this turn it is seen whether they go. */
  #looks = false;
  /** When that was decided, and when something was sent or answered last. */
  #now = 0;
  #lastAt = 0;
  readonly #clients = new ActiveClients();

  constructor(
    service: Pick<KvService, 'group' | 'scheduler'>,
    limits: Pick<RespLimits, 'maxOutstanding' | 'maxOutstandingBytes' | 'maxBulkBytes'>,
    clock: Pick<Clock, 'now' | 'setTimer'> = nodeClock,
  ) {
    this.#clock = clock;
    this.#service = service;
    this.#scheduler = service.scheduler ?? new NodeScheduler();
    this.#limits = limits;
  }

  /** False if there is no group, or so many bytes more would be too many under way: as many as one connection may have. */
  canTake(bytes: number): boolean {
    const { maxOutstanding, maxOutstandingBytes } = this.#limits;
    this.#handle ??= this.#service.group?.handle() ?? null;
    if (this.#handle === null) return false;
    // What is kept may become two calls with it.
    return this.#calls + 2 <= maxOutstanding && this.#callBytes + this.#bytes + bytes <= maxOutstandingBytes;
  }

  /** Called right after it was said that this can be taken. */
  add(steps: Steps, client: LastSent, over: Over): void {
    if (this.#bytes + steps.bytes > Math.min(MOST_BYTES, this.#limits.maxBulkBytes)) this.#flush();
    this.#lookLater();
    this.#clients.heard(client);
    this.#runs.push({ steps, over });
    this.#bytes += steps.bytes;
  }

  /** No connection is there any more. What was sent goes on. */
  close(): void {
    this.#flush();
    this.#handle?.close().catch(() => {});
  }

  #lookLater(): void {
    if (this.#looks) return;
    this.#looks = true;
    this.#now = this.#clock.now();
    this.#clients.timeIs(this.#now);
    this.#scheduler.endOfTurn(() => {
      this.#looks = false;
      this.#goOrGather();
    });
  }

  #goOrGather(): void {
    if (this.#runs.length === 0) return;
    const until = this.#gatherUntil();
    const waitMs = until - this.#now;
    if (waitMs < LEAST_MS) {
      this.#flush();
    } else if (this.#gathering === null || until < this.#gathersUntil) {
      this.#gathering?.cancel();
      this.#gathersUntil = until;
      this.#gathering = this.#clock.setTimer(waitMs, () => this.#flush());
    }
  }

  /** A time that has passed if there is nothing to wait for. */
  #gatherUntil(): number {
    if (this.#underWay >= MANY) return this.#gathering === null ? this.#now + GATHER_MS : this.#gathersUntil;
    const others = this.#clients.count - this.#underWay - this.#runs.length;
    return others >= (this.#gathering === null ? OTHERS : 1) ? this.#lastAt + APART_MS : 0;
  }

  #flush(): void {
    this.#gathering?.cancel();
    this.#gathering = null;
    const [runs, bytes] = [this.#runs, this.#bytes];
    if (runs.length === 0) return;
    this.#runs = [];
    this.#bytes = 0;
    this.#calls += 1;
    this.#callBytes += bytes;
    this.#underWay += runs.length;
    this.#lastAt = this.#clock.now();
    const all = new Steps();
    for (const { steps } of runs) all.addAll(steps);
    this.#handle?.submit(all.command, (error, executed) => {
      this.#calls -= 1;
      this.#callBytes -= bytes;
      this.#underWay -= runs.length;
      this.#lastAt = this.#clock.now();
      if (this.#gathering !== null) this.#lookLater();
      const isRefused = runs.length > 1 && isUnreadable(error);
      for (const { steps, over } of runs) over(isRefused ? steps : null);
      if (!isRefused) all.tell(error, executed === null ? null : executed.result);
    });
  }
}

/** True if a command was not applied, since it cannot be written or read. */
function isUnreadable(error: unknown): boolean {
  return error instanceof SmaltiError && error.code === 'ENCODING' && error.outcome === 'not-applied';
}
