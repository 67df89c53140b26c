import type { ErrorCode, SmaltiError, StoreCallback } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { type SimNode, type SimPorts, SimRandom, Simulation } from '@smalti/simulator';

/** Longer than any background work of a store, in milliseconds. */
const REST_MS = 1_000;

/** The result of a call. */
export interface CallResult<T> {
  readonly error: SmaltiError | null;
  readonly value: T;
}

/** A program with its own simulated machine and clock, which uses a product component without a node. */
export class StandaloneProgram {
  readonly random: SimRandom;
  readonly sim: Simulation;
  readonly node: SimNode;

  constructor(seed: string) {
    this.random = new SimRandom(seed);
    this.sim = new Simulation({ seed });
    this.node = this.sim.node('alone');
  }

  /** The platform ports (clock, disk and so on) of the running process. */
  get ports(): SimPorts {
    return { ...this.node.ports, hasher: nodeHasher };
  }

  /** Waits for a call that has to succeed. */
  call<T = void>(submit: (done: StoreCallback<T>) => void): T {
    return this.sim.call(submit);
  }

  /** Waits for a call and returns its result, whether it succeeds or fails. */
  ask<T = void>(submit: (done: StoreCallback<T>) => void): CallResult<T> {
    return this.sim.call<CallResult<T>>((done) => submit((error, value) => done(null, { error, value })));
  }

  /** Waits for a call that must fail with this code. */
  refused<T = void>(what: string, code: ErrorCode, submit: (done: StoreCallback<T>) => void): SmaltiError {
    const { error } = this.ask(submit);
    check(error?.code === code, `${what}: got ${error?.code ?? 'nothing'}, expected ${code}`);
    return error as SmaltiError;
  }

  /** Lets the store's background work finish. */
  rest(): void {
    this.sim.runSync(this.sim.now + REST_MS);
  }

  /** Waits for a promise and returns its result, whether it resolves or rejects. */
  async promised<T>(work: Promise<T>): Promise<CallResult<T | null>> {
    const reported = work.then(
      (value) => ({ error: null, value }),
      (error: SmaltiError) => ({ error, value: null }),
    );
    this.rest();
    return reported;
  }

  /** Ends the process by a kill or a power loss, and starts a new one. */
  restart(how: 'kill' | 'power loss'): void {
    if (how === 'kill') this.node.kill();
    else this.node.crash({ random: this.random });
    this.node.restart();
  }

  /** A fingerprint of all files on the disk except the lock, for detecting changes. */
  get files(): string {
    const { disk } = this.node;
    const paths = disk.paths().filter((path) => path !== 'lock');
    return paths.map((path) => `${path} ${nodeHasher.crc32(disk.contents(path))}`).join('\n');
  }
}

/** @throws Error if the component violates its contract. */
export function check(holds: boolean, what: string): asserts holds {
  if (!holds) throw new Error(what);
}
