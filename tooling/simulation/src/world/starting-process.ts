import type { ChunkName, SmaltiError } from '@smalti/core';
import type { Group, JoinOptions, LoadProgress, SmaltiNode } from '@smalti/raft';
import { StateSection } from '@smalti/raft/internal';
import { SimRandom } from '@smalti/simulator';
import type { KvCommand, KvResult } from './kv-machine.ts';
import type { Member } from './member.ts';
import type { World } from './world.ts';

/** The ways in which a program ends a load. */
export type LoadStop = 'close' | 'signal';

/** The outcomes of deferred loads that a run counts. */
export const LOAD_OUTCOMES = {
  begun: 'load deferred',
  dropped: 'load dropped',
  resumed: 'load begun again',
  installed: 'load ended by an install',
  fellBack: 'load of a damaged checkpoint',
  removed: 'load ended by a removal',
  stopped: 'load ended by a stop',
} as const;

const STOP_CODES: Readonly<Record<LoadStop, SmaltiError['code']>> = {
  close: 'GROUP_CLOSED',
  signal: 'ABORTED',
};

/** The time allowed for a node with a healthy disk to end its load and close, in milliseconds. */
const STOP_TIMEOUT_MS = 5_000;
/** The interval at which the disk and the process are checked for faults during that time. */
const HEALTH_SAMPLE_MS = 500;

/**
 * A member's process until its `join` settles. If the node defers the load of its checkpoint, this class
 * makes that load slow, reports it to the oracle, and can stop it.
 */
export class StartingProcess {
  /** True from the beginning of a deferred load until `join` settles. */
  isLoading = false;
  /** The top chunk of the state in the node's newest checkpoint. Each attempt to load it reads this chunk. */
  readonly stateChunk: ChunkName | null;
  /** Called whenever the node stores fetched chunks during the load. */
  onFetched: (() => void) | null = null;
  readonly #world: World;
  readonly #member: Member;
  readonly #node: SmaltiNode;
  readonly #isAlive: () => boolean;
  readonly #controller = new AbortController();
  /** The time that a read of `stateChunk` takes, in milliseconds. */
  readonly #holdMs: number;
  #source: LoadProgress['source'] = 'disk';
  #hasSyncDataArrived = false;
  #isSettled = false;
  #stop: { readonly how: LoadStop; readonly end: (text: string) => void } | null = null;

  /** The node's checkpoint store must be open. */
  constructor(world: World, member: Member, node: SmaltiNode, isAlive: () => boolean) {
    const { oracle, settings, sim } = world;
    this.#world = world;
    this.#member = member;
    this.#node = node;
    this.#isAlive = isAlive;
    const newest = oracle.checkpoints.newestAgreed(member.id);
    const sections = newest === null ? [] : (oracle.checkpoints.headers.get(newest.root)?.sections ?? []);
    this.stateChunk = sections.find(({ name }) => name === StateSection.machine)?.top ?? null;
    const random = new SimRandom(`load ${settings.seed} ${member.id} ${sim.now}`);
    this.#holdMs = member.nextLoadMs ?? random.between(0, settings.loads?.maxMs ?? 0);
    member.nextLoadMs = null;
  }

  get joinOptions(): Pick<JoinOptions<never, never, never>, 'signal' | 'onLoadProgress'> {
    return { signal: this.#controller.signal, onLoadProgress: (progress) => this.#onProgress(progress) };
  }

  /**
   * Starts a read from the checkpoint store, at once or later. A held read never starts after a stop, so a
   * node that ignores the stop cannot finish its load.
   */
  scheduleRead(chunk: ChunkName, read: () => void): void {
    if (!this.isLoading || chunk !== this.stateChunk || this.#holdMs === 0 || this.#world.isHealed) read();
    else this.#member.sim.process.post(this.#holdMs, 'slow load', () => this.#stop === null && read());
  }

  chunksStored(): void {
    if (this.isLoading) this.onFetched?.();
  }

  syncDataArrived(): void {
    this.#hasSyncDataArrived = true;
  }

  /**
   * Ends the load as a program does, and then the process.
   * @param ended called when the process has ended, unless something else ended it first.
   */
  stop(how: LoadStop, ended: () => void): void {
    const world = this.#world;
    const { id } = this.#member;
    const end = (text: string): void => {
      if (!this.#isAlive()) return;
      world.note(`${id} ${text}`);
      world.kill(this.#member);
      ended();
    };
    this.#stop = { how, end };
    if (how === 'signal') this.#controller.abort();
    else this.#closeNode(end);
    let wasHealthy = this.#isHealthy;
    for (let ms = HEALTH_SAMPLE_MS; ms < STOP_TIMEOUT_MS; ms += HEALTH_SAMPLE_MS) {
      world.sim.schedule(ms, `health of ${id}`, () => {
        wasHealthy &&= this.#isHealthy;
      });
    }
    world.sim.schedule(STOP_TIMEOUT_MS, `patience with ${id}`, () => {
      const call = this.#isSettled ? 'close' : 'join';
      if (this.#isAlive() && wasHealthy && this.#isHealthy)
        world.oracle.violate('a stop ends a load', `the ${call} of ${id} still waits`);
      end('takes too long to close');
    });
  }

  /** Called when `join` has resolved. Returns false if the process is stopping. */
  joined(group: Group<KvCommand, string, KvResult>): boolean {
    const world = this.#world;
    const { id } = this.#member;
    const wasLoading = this.isLoading;
    this.#settle();
    if (wasLoading) {
      if (group.status().trouble?.includes('removed')) world.count(LOAD_OUTCOMES.removed);
      // A weak read is the call that needs least.
      group.ask('any', (error) => error === null && world.oracle.answered(id), { consistency: 'weak' });
    }
    if (this.#stop !== null) this.#closeNode(this.#stop.end);
    return this.#stop === null;
  }

  /** Called when `join` has rejected. Returns false if a stop explains the error. */
  failed({ code }: SmaltiError): boolean {
    this.#settle();
    if (this.#stop === null || code !== STOP_CODES[this.#stop.how]) return true;
    this.#world.count(LOAD_OUTCOMES.stopped);
    this.#closeNode(this.#stop.end);
    return false;
  }

  /** Called when a checkpoint has replaced the state, before the oracle learns of it. */
  restored(): void {
    if (this.isLoading && this.#world.oracle.checkpoints.isInstalling(this.#member.id))
      this.#world.count(LOAD_OUTCOMES.installed);
  }

  /** Called with each warning of the node. */
  warned(message: string): void {
    if (this.isLoading && message.endsWith('; ignoring it')) this.#world.count(LOAD_OUTCOMES.fellBack);
  }

  #settle(): void {
    this.isLoading = false;
    this.#isSettled = true;
    this.#world.oracle.joinSettled(this.#member.id);
  }

  #closeNode(end: (text: string) => void): void {
    this.#node.close().then(
      () => end('has closed'),
      (error: SmaltiError) => end(`cannot close: ${error.code}: ${error.message}`),
    );
  }

  get #isDiskHealthy(): boolean {
    return this.#world.health.isDiskHealthy(this.#member);
  }

  get #isHealthy(): boolean {
    return this.#isDiskHealthy && !this.#member.sim.process.paused;
  }

  #onProgress({ source }: LoadProgress): void {
    if (!this.#isAlive()) return;
    const world = this.#world;
    const { id } = this.#member;
    if (!this.isLoading && !this.#isSettled) {
      this.isLoading = true;
      world.count(LOAD_OUTCOMES.begun);
      world.note(`${id} loads its state for ${Math.round(this.#holdMs)} ms`);
    } else if (source !== this.#source) {
      world.count(source === 'peers' ? LOAD_OUTCOMES.dropped : LOAD_OUTCOMES.resumed);
      world.note(`${id} ${source === 'peers' ? 'has dropped its load' : 'loads its state again'}`);
    }
    this.#source = source;
    world.oracle.loading(id, {
      source,
      loadMs: this.#holdMs,
      hasSyncDataArrived: this.#hasSyncDataArrived,
      isHealthy: this.#isDiskHealthy && world.plugins?.faultsOf(id).misbehavior == null,
    });
    this.#hasSyncDataArrived = false;
  }
}
