import type { DiskFile, ErrorCode, SmaltiError, StoreCallback } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { type SimNode, type SimPorts, SimRandom, Simulation } from '@smalti/simulator';

/** A scenario in which a program uses a log store on its own. */
export interface LogScenario {
  readonly name: string;
  /** @throws Error if the store violates its contract. */
  readonly run: (program: StandaloneProgram) => void;
}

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
  tryCall<T = void>(submit: (done: StoreCallback<T>) => void): CallResult<T> {
    return this.sim.call<CallResult<T>>((done) => submit((error, value) => done(null, { error, value })));
  }

  /** Waits for a call that must fail with this code. */
  expectError<T = void>(
    what: string,
    code: ErrorCode,
    submit: (done: StoreCallback<T>) => void,
  ): SmaltiError {
    const { error } = this.tryCall(submit);
    check(error?.code === code, `${what}: got ${error?.code ?? 'nothing'}, expected ${code}`);
    return error as SmaltiError;
  }

  /**
   * Writes bytes at an offset as another program would, creating the file if needed and keeping the
   * surrounding data.
   */
  overwrite(path: string, offset: number, bytes: Uint8Array): void {
    const { disk } = this.node;
    const file = this.sim.call<DiskFile>((done) =>
      disk.open(path, disk.paths().includes(path) ? 'existing' : 'create', done),
    );
    this.sim.call<void>((done) => file.writeAndSync(offset, bytes, done));
    this.sim.call<void>((done) => file.close(done));
    this.sim.call<void>((done) => disk.syncDirectory('', done));
  }

  /** Truncates a file to this length. */
  truncate(path: string, length: number): void {
    const file = this.sim.call<DiskFile>((done) => this.node.disk.open(path, 'existing', done));
    this.sim.call<void>((done) => file.truncate(length, done));
    this.sim.call<void>((done) => file.sync(done));
    this.sim.call<void>((done) => file.close(done));
  }

  /** A fingerprint of all files on the disk except the lock, for detecting changes. */
  get diskFingerprint(): string {
    const { disk } = this.node;
    const paths = disk.paths().filter((path) => path !== 'lock');
    return paths.map((path) => `${path} ${nodeHasher.crc32(disk.contents(path))}`).join('\n');
  }
}

/** @throws Error if the component violates its contract. */
export function check(holds: boolean, what: string): asserts holds {
  if (!holds) throw new Error(what);
}
