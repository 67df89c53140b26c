import { readFileSync } from 'node:fs';

/** A hundredth of a second: the unit in which Linux tells programs what was computed, on every machine. */
const TICK_MS = 10;

/** What these processes have computed since they began, in milliseconds of a core. One that has ended counts for nothing. */
export function processorTime(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + ticksOf(pid), 0) * TICK_MS;
}

function ticksOf(pid: number): number {
  try {
    const [own = 0, system = 0] = ticksIn(readFileSync(`/proc/${pid}/stat`, 'latin1'));
    return own + system;
  } catch {
    return 0;
  }
}

/** Of a process, in its own code and in the system's, and the same of those that it has started and that have ended. */
function ticksIn(stat: string): number[] {
  // The name of the program comes before, and may hold anything.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 15).map(Number);
}

/** Ticks since the machine was started. */
export interface MachineTicks {
  readonly all: number;
  /** In which a core computed, or the host gave it to another machine. */
  readonly busy: number;
  /** Of this process and of all that it has started and that have ended. */
  readonly own: number;
}

/** @param machine the content of `/proc/stat` @param self that of `/proc/self/stat` */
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
    own: ticksIn(self).reduce((sum, ticks) => sum + ticks, 0),
  };
}

/** The share of all cores that was taken by what this process did not start. */
export function othersShare(before: MachineTicks, after: MachineTicks): number {
  const others = after.busy - before.busy - (after.own - before.own);
  return Math.max(0, others / Math.max(1, after.all - before.all));
}
