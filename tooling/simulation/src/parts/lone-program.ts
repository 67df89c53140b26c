import type { ErrorCode, SmaltiError, StoreCallback } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { type SimNode, type SimPorts, SimRandom, Simulation } from '@smalti/simulator';

/** Longer than anything that a store does by itself, in milliseconds. */
const REST_MS = 1_000;

/** What a call was told. */
export interface Told<T> {
  readonly error: SmaltiError | null;
  readonly value: T;
}

/** A program on a machine of its own, in a time of its own: it uses a part of the product without a node. */
export class LoneProgram {
  readonly random: SimRandom;
  readonly sim: Simulation;
  readonly node: SimNode;

  constructor(seed: string) {
    this.random = new SimRandom(seed);
    this.sim = new Simulation({ seed });
    this.node = this.sim.node('alone');
  }

  /** Of the process that runs. */
  get ports(): SimPorts {
    return { ...this.node.ports, hasher: nodeHasher };
  }

  /** Waits for a call that has to succeed. */
  call<T = void>(submit: (done: StoreCallback<T>) => void): T {
    return this.sim.call(submit);
  }

  /** Waits for a call, whatever it is told. */
  ask<T = void>(submit: (done: StoreCallback<T>) => void): Told<T> {
    return this.sim.call<Told<T>>((done) => submit((error, value) => done(null, { error, value })));
  }

  /** Waits for a call that has to be refused for that reason. */
  refused<T = void>(what: string, code: ErrorCode, submit: (done: StoreCallback<T>) => void): SmaltiError {
    const { error } = this.ask(submit);
    check(error?.code === code, `${what}: ${error?.code ?? 'nothing'} is told, and not ${code}`);
    return error as SmaltiError;
  }

  /** Lets happen what a store does by itself. */
  rest(): void {
    this.sim.runSync(this.sim.now + REST_MS);
  }

  /** The same, for what gives a promise. */
  async promised<T>(work: Promise<T>): Promise<Told<T | null>> {
    const told = work.then(
      (value) => ({ error: null, value }),
      (error: SmaltiError) => ({ error, value: null }),
    );
    this.rest();
    return told;
  }

  /** The process ends, in one of the ways in which processes do, and another one begins. */
  restart(how: 'kill' | 'power loss'): void {
    if (how === 'kill') this.node.kill();
    else this.node.crash({ random: this.random });
    this.node.restart();
  }

  /** Everything that is on its disk, but the lock: equal if nothing has changed. */
  get files(): string {
    const { disk } = this.node;
    const paths = disk.paths().filter((path) => path !== 'lock');
    return paths.map((path) => `${path} ${nodeHasher.crc32(disk.contents(path))}`).join('\n');
  }
}

/** @throws Error if the part does not keep its word. */
export function check(holds: boolean, what: string): asserts holds {
  if (!holds) throw new Error(what);
}
