import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type AnyStateMachine, SmaltiError } from '@smalti/core';
import type { Watchdog } from '@smalti/core-internal';
import type { MachineOpener } from '@smalti/node';
import { openMachine } from '@smalti/node/internal';
import type { MemberSettings } from '@smalti/node/internal/types';
import { isInspectorOpen, vmWatchdog } from '@smalti/platform-node/internal';
import type { AnyCheckedMachine } from '@smalti/raft/internal';
import type { VirtualTime } from './virtual-time.ts';

type MachineSetting = MemberSettings['machine'];

/** A test must not fail because its host is busy, so a handler gets at least this much real time. */
const MIN_HANDLER_MS = 1_000;

/**
 * Returns a watchdog on real time, because virtual time stands still in a handler. Any open inspector lifts
 * the limit, because test runners open it themselves for a debugger.
 */
export function testWatchdog(): Watchdog | undefined {
  if (isInspectorOpen()) return undefined;
  const patient: Watchdog = (ms, ...rest) => vmWatchdog(Math.max(ms, MIN_HANDLER_MS), ...rest);
  return Object.assign(patient, vmWatchdog, { isInspectorOpen });
}

/**
 * Opens and closes the state machines of one test node. Both may use real I/O, so the simulation waits for
 * them.
 */
export class TestMachine {
  readonly #id: string;
  readonly #time: VirtualTime;
  /** The directory outlasts the node's processes, as it does on a real host. */
  #directory: string | null = null;
  #current: AnyCheckedMachine | null = null;
  /** Counts the ends of processes, so that a start notices a crash while it waits. */
  #processEndCount = 0;

  constructor(id: string, time: VirtualTime) {
    this.#id = id;
    this.#time = time;
  }

  /** The state machine of the newest process; null before the first start. */
  get current(): AnyCheckedMachine | null {
    return this.#current;
  }

  /**
   * Takes over the machine of a new process. The simulation waits for its `close`, also if the group calls
   * it.
   */
  track(machine: AnyCheckedMachine): void {
    this.#current = machine;
    if (typeof machine.inner.close !== 'function') return;
    const close = machine.close.bind(machine);
    let closing: Promise<void> | undefined;
    machine.close = () => {
      closing ??= this.#time.hold(async () => close());
      return closing;
    };
  }

  /**
   * Waits until the previous machine is closed, and runs an opener. Returns the `machine` setting for the
   * next process, or undefined if there is nothing to wait for.
   * @throws SmaltiError `STOPPED` if the node crashes meanwhile; the errors of `open`.
   */
  prepare(setting: MachineSetting): Promise<MachineSetting> | undefined {
    if (typeof setting !== 'object' && typeof this.#current?.inner.close !== 'function') return undefined;
    const crashes = this.#processEndCount;
    return this.#time.hold(async () => {
      const opened = typeof setting === 'object' ? await this.#open(setting) : null;
      if (crashes === this.#processEndCount) return opened === null ? setting : () => opened;
      await opened?.close?.();
      throw new SmaltiError('STOPPED', `${this.#id} has crashed while it was starting`);
    });
  }

  /**
   * Closes the machine of a process that has ended, as an operating system would free its files. An error has
   * no caller to go to.
   */
  crash(): void {
    this.#processEndCount += 1;
    this.#current?.close()?.catch(() => {});
  }

  /** Waits for pending calls of `open` and `close`, and removes the directory. */
  dispose(): Promise<void> {
    return this.#time.hold(async () => {
      if (this.#directory !== null) rmSync(this.#directory, { recursive: true, force: true });
    });
  }

  #open(opener: MachineOpener): Promise<AnyStateMachine> {
    this.#directory ??= mkdtempSync(join(tmpdir(), 'smalti-machine-'));
    return openMachine(opener, { id: this.#id, directory: this.#directory });
  }
}
