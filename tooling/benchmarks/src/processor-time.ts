import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** Linux reports CPU time to programs in hundredths of a second on every machine. */
const TICK_MS = 10;
/**
 * A chunk store starts to collect its garbage one second after a checkpoint is dropped, so a shorter window
 * could end too early.
 */
const QUIET_WINDOW_MS = 3_000;
const MAX_QUIET_WAIT_MS = 300_000;

/**
 * Returns the CPU time of these processes since they started, in core-milliseconds. An exited process counts
 * as 0.
 */
export function processorTime(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + readTicks(pid), 0) * TICK_MS;
}

/**
 * Returns the same time with a resolution of microseconds, but without the threads that have ended. The
 * processes must be running.
 */
export function runningThreadsTime(pids: readonly number[]): number {
  const threads = pids.flatMap((pid) =>
    readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`),
  );
  return (
    threads.reduce((sum, path) => sum + Number.parseInt(readFileSync(`${path}/schedstat`, 'latin1'), 10), 0) /
    1e6
  );
}

/** Returns the CPU time of this process's children that have exited, in core-milliseconds. */
export function exitedChildrenTime(): number {
  const [, , own = 0, system = 0] = parseTicks(readFileSync('/proc/self/stat', 'latin1'));
  return (own + system) * TICK_MS;
}

/**
 * Waits until these processes together use less than a tenth of a core for a few seconds. No status shows all
 * background work, such as the garbage collection of chunks.
 */
export async function untilQuiet(pids: readonly number[]): Promise<void> {
  for (let waitedMs = 0; waitedMs < MAX_QUIET_WAIT_MS; waitedMs += QUIET_WINDOW_MS) {
    const before = processorTime(pids);
    await sleep(QUIET_WINDOW_MS);
    if (processorTime(pids) - before < QUIET_WINDOW_MS / 10) return;
  }
  throw new Error(`the members are still busy after ${MAX_QUIET_WAIT_MS / 1_000} s without any load`);
}

function readTicks(pid: number): number {
  try {
    const [own = 0, system = 0] = parseTicks(readFileSync(`/proc/${pid}/stat`, 'latin1'));
    return own + system;
  } catch {
    return 0;
  }
}

/** Returns a process's user and system ticks, followed by those of its exited children. */
function parseTicks(stat: string): number[] {
  // Skip the program name, which may contain any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 15).map(Number);
}

/** CPU ticks since the machine booted. */
export interface MachineTicks {
  readonly all: number;
  /** The ticks in which a core was busy or stolen by the hypervisor. */
  readonly busy: number;
  /** The ticks of this process and its exited children. */
  readonly own: number;
}

/**
 * @param machine the content of `/proc/stat`
 * @param self the content of `/proc/self/stat`
 */
export function machineTicks(
  machine = readFileSync('/proc/stat', 'latin1'),
  self = readFileSync('/proc/self/stat', 'latin1'),
): MachineTicks {
  const [user = 0, nice = 0, system = 0, idle = 0, waiting = 0, irq = 0, softIrq = 0, stolen = 0] = machine
    .slice(0, machine.indexOf('\n'))
    .split(/ +/)
    .slice(1)
    .map(Number);
  const busy = user + nice + system + stolen;
  return {
    all: busy + idle + waiting + irq + softIrq,
    busy,
    own: parseTicks(self).reduce((sum, ticks) => sum + ticks, 0),
  };
}

/** Returns the fraction of all cores used by processes that this one did not start. */
export function foreignCpuShare(before: MachineTicks, after: MachineTicks): number {
  const others = after.busy - before.busy - (after.own - before.own);
  return Math.max(0, others / Math.max(1, after.all - before.all));
}
