import type { SimProcess, SimRandom } from '@smalti/simulator';
import type { HeldLeases, Lease } from './held-leases.ts';
import type { TestClient } from './test-client.ts';
import type { TestNode } from './test-node.ts';
import type { VirtualTime } from './virtual-time.ts';

/**
 * The ranges of durations, in milliseconds. The longer outages outlast the default leases of locks and jobs.
 */
const GAP_RANGE_MS = [50, 30_000] as const;
const DOWNTIME_RANGE_MS = [200, 40_000] as const;
const SPLIT_RANGE_MS = [1_000, 45_000] as const;
const PAUSE_RANGE_MS = [100, 20_000] as const;
/**
 * The pause of a holder outlasts its lease by this long, so that the next holder can do its work, even after
 * an election.
 */
const TAKEOVER_RANGE_MS = [5_000, 25_000] as const;
/**
 * The pause of a holder may last this long after the period of faults, so that a short period can also
 * outlast a lease.
 */
const MAX_OVERRUN_MS = 60_000;
/**
 * Each period draws one of these for each lock and queue, as the chance that a holder is paused at a step of
 * its work. A high chance hits a program with a single job, and a low one lets the later steps and jobs have
 * their turn.
 */
const HOLDER_PAUSE_RATES = [0.05, 0.4, 0.8, 1];
/** Each period of faults draws one of these as the chance that a write crashes its process. */
const WRITE_CRASH_RATES = [0.01, 0.1, 0.3, 0.6];
/**
 * These writes ask for work or keep it. No side effect precedes them, so they would use up the crashes for
 * little.
 */
const ROUTINE_WRITES: ReadonlySet<unknown> = new Set(['takejobs', 'lock', 'acquire', 'declare']);
const ROUTINE_WEIGHT = 0.05;
/** More crashes would leave a busy program without a majority for most of the period. */
const MAX_WRITE_CRASHES = 2;

export type Host = TestNode | TestClient;

interface FaultDeps {
  readonly time: VirtualTime;
  readonly nodes: readonly TestNode[];
  /** Returns the clients that run workers. Other clients suffer only the pauses of holders. */
  readonly workerClients: () => readonly TestClient[];
  readonly leases: HeldLeases;
  readonly random: SimRandom;
  /** Starts the host's process and its workers. */
  readonly restart: (host: Host) => Promise<unknown>;
  readonly note: (text: string) => void;
  /** Called when the pause of a holder makes the period `ms` longer. */
  readonly onOverrun: (ms: number) => void;
}

/**
 * Crashes and pauses processes and splits the network at random for a while, and then repairs everything. No
 * fault begins while a job is at risk, because the dead-letter queue would take a healthy job for one that
 * crashes its workers.
 */
export class RandomFaults {
  readonly #deps: FaultDeps;
  /** The functions that end the current faults. */
  readonly #repairs = new Set<() => void>();
  /** The repairs that have begun, and the pauses of holders, which end by themselves. */
  readonly #startedRepairs: Promise<unknown>[] = [];
  readonly #writeCrashRate: number;
  /**
   * In half of the periods, no fault begins while a holder is paused. Such a fault often takes the majority
   * that the next holder needs.
   */
  readonly #protectsTakeovers: boolean;
  #writeCrashesLeft = MAX_WRITE_CRASHES;
  readonly #holderPauseRates = new Map<string, number>();
  /** At most one holder of each kind is paused at a time, so that others are left to take over. */
  readonly #pausedKinds = new Set<Lease['kind']>();
  #endsAt = 0;
  /** How long the pauses of holders last after `#endsAt`. */
  #overrunMs = 0;
  #isSplit = false;
  #isOver = false;

  constructor(deps: FaultDeps) {
    this.#deps = deps;
    this.#writeCrashRate = deps.random.pick(WRITE_CRASH_RATES);
    this.#protectsTakeovers = deps.random.chance(0.5);
  }

  /** Injects faults for `ms`, and resolves when all of them are repaired. The caller must drive the clock. */
  async run(ms: number): Promise<void> {
    const { time, leases } = this.#deps;
    const end = time.now + ms;
    this.#endsAt = end;
    for (const holder of leases.holders) this.beforeStep(holder);
    // The first fault comes within the period, however short that is.
    for (
      let gapMs = this.#randomDuration(GAP_RANGE_MS) % ms;
      time.now + gapMs < end;
      gapMs = this.#randomDuration(GAP_RANGE_MS)
    ) {
      await this.#sleep(gapMs);
      this.#inject();
    }
    await this.#sleep(end - time.now);
    this.#isOver = true;
    for (const repair of [...this.#repairs]) repair();
    await Promise.all(this.#startedRepairs);
  }

  /**
   * Called when a process is about to sleep, read or write. If it holds a lock or a job, it may be paused
   * until its lease has passed to another process. A pause at a random time would seldom fall into work that
   * takes a fraction of a second.
   */
  beforeStep(process: SimProcess): void {
    const { time, leases, random } = this.#deps;
    if (this.#isOver || process.paused) return;
    const held = leases.of(process).filter(({ kind }) => !this.#pausedKinds.has(kind));
    if (held.length === 0) return;
    const { kind, subject, durationMs } = random.pick(held);
    const probability = this.#holderPauseRates.get(subject) ?? random.pick(HOLDER_PAUSE_RATES);
    this.#holderPauseRates.set(subject, probability);
    if (!random.chance(probability) || !this.#mayInject) return;
    const ms = Math.min(
      durationMs + this.#randomDuration(TAKEOVER_RANGE_MS),
      this.#endsAt + MAX_OVERRUN_MS - time.now,
    );
    const addedMs = Math.max(0, time.now + ms - this.#endsAt - this.#overrunMs);
    this.#overrunMs += addedMs;
    this.#deps.onOverrun(addedMs);
    const resume = this.#pause(process, ` while it holds ${subject}`);
    this.#pausedKinds.add(kind);
    this.#startedRepairs.push(
      this.#sleep(ms).then(() => {
        this.#pausedKinds.delete(kind);
        return resume();
      }),
    );
  }

  /**
   * Sends a write of a process, unless the process crashes first. It may also crash before the result
   * arrives. Work on virtual time is often instantaneous, so a crash at a random time would hardly ever fall
   * between a side effect and the write that records it.
   */
  aroundWrite<T>(host: Host, command: unknown, send: () => Promise<T>): Promise<T> {
    const { random } = this.#deps;
    const { process } = host.host;
    const mayCrash = () => process.alive && this.#mayInject && this.#targets.includes(host);
    const probability = this.#writeCrashRate * (ROUTINE_WRITES.has(Object(command).op) ? ROUTINE_WEIGHT : 1);
    if (this.#writeCrashesLeft === 0 || !random.chance(probability) || !mayCrash()) return send();
    this.#writeCrashesLeft -= 1;
    const crash = (when: string): Promise<never> => {
      this.#crash(host, when);
      return new Promise(() => {});
    };
    if (random.chance(0.6)) return crash(' just before a write');
    return send().then((result) => (mayCrash() ? crash(' after a write, before its result') : result));
  }

  get #mayInject(): boolean {
    if (this.#isOver || (this.#protectsTakeovers && this.#pausedKinds.size > 0)) return false;
    return !this.#deps.leases.isJobAtRisk;
  }

  /** The hosts that a fault may hit now. */
  get #targets(): Host[] {
    const { nodes, workerClients } = this.#deps;
    return [...nodes, ...workerClients()].filter(
      ({ process, host }) => process !== null && !host.process.paused,
    );
  }

  #inject(): void {
    const { nodes, random, workerClients } = this.#deps;
    const targets = this.#targets;
    if (targets.length === 0 || !this.#mayInject) return;
    const leader = nodes.find(
      (node) => targets.includes(node) && node.process?.member.group.status().role === 'leader',
    );
    const victim = leader !== undefined && random.chance(0.3) ? leader : random.pick(targets);
    const isAlone = nodes.length + workerClients().length === 1;
    if (random.chance(0.2)) this.#repairAfter(PAUSE_RANGE_MS, this.#pause(victim.host.process, ''));
    else if (this.#isSplit || isAlone || random.chance(0.5)) this.#crash(victim, '');
    else this.#splitNetwork(victim);
  }

  #crash(host: Host, when: string): void {
    this.#deps.note(`${host.id} crashes${when}`);
    host.crash();
    this.#repairAfter(DOWNTIME_RANGE_MS, () => this.#deps.restart(host));
  }

  /** Returns the function that ends the pause. */
  #pause(process: SimProcess, when: string): () => Promise<void> {
    const { time, note } = this.#deps;
    note(`${process.node} is paused${when}`);
    time.pause(process);
    return async () => {
      if (time.isPaused(process)) note(`${process.node} resumes`);
      time.resume(process);
    };
  }

  /** Cuts the victim off, alone or with some nodes, or cuts its link to one node. */
  #splitNetwork(victim: Host): void {
    const { time, nodes, random, note } = this.#deps;
    const { network } = time.simulation;
    const others = random.shuffle(nodes.filter((node) => node !== victim)).map(({ id }) => id);
    if (others.length > 0 && random.chance(0.25)) {
      const other = random.pick(others);
      note(`the link between ${victim.id} and ${other} is cut`);
      network.cut(victim.id, other);
    } else {
      // The side of the victim has at most half of the nodes.
      const companions = Math.floor(nodes.length / 2) - (nodes.length - others.length);
      const side = [victim.id, ...others.slice(0, random.below(Math.max(0, companions) + 1))];
      note(`a partition cuts off ${side.join(', ')}`);
      network.partition([side]);
    }
    this.#isSplit = true;
    this.#repairAfter(SPLIT_RANGE_MS, async () => {
      note('the network heals');
      network.heal();
      this.#isSplit = false;
    });
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#deps.time.setTimer(ms, resolve));
  }

  #repairAfter(range: readonly [number, number], undo: () => Promise<unknown>): void {
    const repair = (): void => {
      timer.cancel();
      this.#repairs.delete(repair);
      this.#startedRepairs.push(undo());
    };
    const timer = this.#deps.time.setTimer(this.#randomDuration(range), repair);
    this.#repairs.add(repair);
  }

  /** Returns a duration. Short ones are more likely than long ones. */
  #randomDuration([min, max]: readonly [number, number]): number {
    return Math.round(min + (max - min) * this.#deps.random.next() ** 2);
  }
}
