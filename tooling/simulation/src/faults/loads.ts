import type { Member } from '../world/member.ts';
import { LOAD_OUTCOMES, type LoadStop, type StartingProcess } from '../world/starting-process.ts';
import type { World } from '../world/world.ts';
import { corruptChunk, flipBits, pickChunkBits, pickPackBits } from './corrupt-chunk.ts';
import { type Fault, type FaultParams, noUndo, pollUntil } from './fault.ts';
import { flapping } from './flapping.ts';
import { isolation } from './isolation.ts';
import { kill, powerLoss } from './kill.ts';
import { lateJoiner } from './late-joiner.ts';

const POLL_INTERVAL_MS = 20;
const CHECKPOINT_GAP_MS = 300;
/** The duration of a load that a fault aims at, in milliseconds. It outlasts a reconnection. */
const LOAD_MS = [800, 2_000] as const;
/** The timeout of a removal, and how much longer the removal may still take effect, in milliseconds. */
const REMOVAL_TIMEOUT_MS = 2_000;
const LATE_EFFECT_MS = 4_000;
/** Fewer voters tolerate no failure. */
const MIN_VOTERS = 3;

/** A fault that restarts a member, and then hits it during its load. */
export interface LoadFault extends Fault {
  /** The name of a general fault that does as much harm. A plan that excludes that one excludes this one. */
  readonly like: string;
  /** A run counts this situation when the fault has hit a load. */
  readonly situation: string;
}

/** The member that a fault has restarted, during its load. */
interface Target {
  readonly world: World;
  readonly member: Member;
  readonly load: StartingProcess;
  /** A random number from 0 to 1. */
  readonly choice: number;
}

interface LoadFaultRow {
  readonly name: string;
  readonly like: Fault;
  /**
   * `fetch`: the member stays down until the leader has compacted its log, and the fault hits when it has
   * fetched the first chunks. `all`: every running member restarts.
   */
  readonly setup?: 'fetch' | 'all';
  /** Injects the fault, and returns its undo function, or null if it does not apply yet. */
  hit(target: Target): (() => void) | null;
}

function defineLoadFault(row: LoadFaultRow): LoadFault {
  const situation = `${row.name}, reached`;
  return {
    name: row.name,
    like: row.like.name,
    situation,
    durationMs: row.setup === 'fetch' ? [8_000, 12_000] : [4_000, 7_000],
    draw: (random, nodes) => {
      const loadMs = Math.round(random.between(...LOAD_MS));
      const afterMs = Math.round(random.between(0, 0.9 * loadMs));
      return { target: random.pick(nodes), loadMs, afterMs, choice: random.next() };
    },
    inject: (world, params) => {
      const staging = new Staging(world, row, params, () => world.count(situation));
      const stop = pollUntil(world, POLL_INTERVAL_MS, 'look for a load', () => staging.advance());
      return () => {
        stop();
        staging.undo();
      };
    },
  };
}

/** Brings about a load for one fault. If that load ends before the fault hits, it restarts a member again. */
class Staging {
  readonly #world: World;
  readonly #row: LoadFaultRow;
  readonly #params: FaultParams;
  readonly #onHit: () => void;
  #member: Member | null = null;
  #isHeldDown = false;
  #hitAt = 0;
  #nextRequestAt = 0;
  #undoHit: (() => void) | null = null;

  constructor(world: World, row: LoadFaultRow, params: FaultParams, onHit: () => void) {
    this.#world = world;
    this.#row = row;
    this.#params = params;
    this.#onHit = onHit;
  }

  /** Takes the next step. Returns true once the fault has hit. */
  advance(): boolean {
    const member = this.#member;
    if (this.#undoHit !== null) return true;
    if (member === null) this.#stopMember();
    else if (this.#isHeldDown) this.#startIfBehind(member);
    else if (member.condition !== 'starting') this.#member = null;
    else if (this.#row.setup === 'fetch' && member.start !== null)
      member.start.onFetched = () => this.#hit(member);
    else if (this.#row.setup !== 'fetch' && this.#world.sim.now >= this.#hitAt) this.#hit(member);
    return false;
  }

  undo(): void {
    this.#undoHit?.();
    this.#undoHit = noUndo;
    if (this.#member !== null && this.#isHeldDown) this.#start(this.#member);
  }

  #stopMember(): void {
    const world = this.#world;
    // The remaining voters must be able to agree on a checkpoint.
    const downCount = world.voters.filter((id) => world.member(id).live === null).length;
    if (2 * (downCount + 1) >= world.voters.length) return;
    const isReady = ({ id, live, heldDown, removed }: Member): boolean =>
      live !== null && !heldDown && !removed && world.oracle.checkpoints.newestAgreed(id) !== null;
    const member = [world.member(String(this.#params.target)), ...world.members].find(
      (each) => isReady(each) && each !== world.leader && world.voters.includes(each.id),
    );
    if (member === undefined || !world.leader?.live) {
      this.#requestCheckpoint();
      return;
    }
    this.#member = member;
    const restarted = this.#row.setup === 'all' ? world.members.filter(isReady) : [member];
    for (const each of restarted) world.kill(each);
    if (this.#row.setup !== 'fetch') for (const each of restarted) this.#start(each);
    else {
      this.#isHeldDown = true;
      member.heldDown = true;
    }
  }

  #startIfBehind(member: Member): void {
    const { leader, oracle } = this.#world;
    const leaderBase = leader === null ? 0 : oracle.mirror(leader.id).base.index;
    if (leaderBase > oracle.mirror(member.id).last) this.#start(member);
    else this.#requestCheckpoint();
  }

  #requestCheckpoint(): void {
    const { leader, sim } = this.#world;
    if (sim.now < this.#nextRequestAt) return;
    this.#nextRequestAt = sim.now + CHECKPOINT_GAP_MS;
    leader?.live?.checkpoints.take().catch(() => {});
  }

  #start(member: Member): void {
    this.#isHeldDown = false;
    member.heldDown = false;
    member.nextLoadMs = Number(this.#params.loadMs);
    this.#hitAt = this.#world.sim.now + Number(this.#params.afterMs);
    this.#world.boot(member);
  }

  #hit(member: Member): void {
    const { load } = member;
    if (load === null || this.#undoHit !== null || member.sim.process.paused) return;
    this.#undoHit = this.#row.hit({ world: this.#world, member, load, choice: Number(this.#params.choice) });
    if (this.#undoHit === null) return;
    this.#world.note(`${member.id} is hit: ${this.#row.name}`);
    this.#onHit();
  }
}

function crash({ world, member, choice }: Target): () => void {
  if (choice < 0.5) world.kill(member);
  else world.powerLoss(member);
  world.bootAfter(member, 500 * choice);
  return noUndo;
}

function stopBy(how: LoadStop): LoadFaultRow['hit'] {
  return ({ world, member, load, choice }) => {
    load.stop(how, () => world.bootAfter(member, 500 * choice));
    return noUndo;
  };
}

/** Cuts or heals all links of the member. */
function setCut({ world, member }: Target, isCut: boolean): void {
  for (const other of world.ids.filter((id) => id !== member.id)) {
    if (isCut) world.sim.network.cut(member.id, other);
    else world.sim.network.heal(member.id, other);
  }
}

function cutOff(target: Target): () => void {
  setCut(target, true);
  return () => setCut(target, false);
}

/** Cuts the links whenever a fetch has stored chunks, and heals them once the load has had time to resume. */
function flapWithFetches(target: Target): () => void {
  const { world, load, choice } = target;
  let isOver = false;
  const cut = (): void => {
    load.onFetched = null;
    setCut(target, true);
    world.sim.schedule(300 + 1_200 * choice, 'flap', () => {
      if (isOver) return;
      setCut(target, false);
      load.onFetched = cut;
    });
  };
  cut();
  return () => {
    isOver = true;
    load.onFetched = null;
    setCut(target, false);
  };
}

function remove(world: World, id: string | undefined): (() => void) | null {
  const group = world.leader?.live;
  if (!group || id === undefined || world.voters.length <= MIN_VOTERS || !world.budget.mayLeave([id]))
    return null;
  world.sim.schedule(REMOVAL_TIMEOUT_MS + LATE_EFFECT_MS, 'a wish is over', world.budget.leave([id]));
  world.note(`${id} is to be removed`);
  // Without force, no change may leave a quorum that depends on a loading voter.
  group.members.remove(id, { timeoutMs: REMOVAL_TIMEOUT_MS, force: true }).catch(() => {});
  return noUndo;
}

function removePeer({ world, member, choice }: Target): (() => void) | null {
  const peers = world.voters.filter((id) => id !== member.id);
  return remove(world, peers[Math.floor(choice * peers.length)]);
}

function removeMember({ world, member }: Target): (() => void) | null {
  const isBonded = world.leader?.live?.status().bonds.some(({ id }) => id === member.id) === true;
  return isBonded ? remove(world, member.id) : null;
}

/** Damages the state that the load is about to read, and sometimes other chunks too. */
function damage({ world, member, load: { stateChunk }, choice }: Target): (() => void) | null {
  const { disk } = member.sim;
  if (stateChunk === null || !world.budget.tryCorrupt(member.id)) return null;
  const others = choice < 0.5 ? pickPackBits(disk, 2 * choice) : [];
  return flipBits(member, [...pickChunkBits(disk, stateChunk, 1), ...others]) ? noUndo : null;
}

const ROWS: readonly LoadFaultRow[] = [
  { name: 'crash in a load', like: powerLoss, hit: crash },
  { name: 'close in a load', like: kill, hit: stopBy('close') },
  { name: 'signal in a load', like: kill, hit: stopBy('signal') },
  { name: 'isolation in a load', like: isolation, hit: cutOff },
  { name: 'isolation in the fetch of a load', like: isolation, setup: 'fetch', hit: cutOff },
  { name: 'flapping in the fetch of a load', like: flapping, setup: 'fetch', hit: flapWithFetches },
  { name: 'removal of a peer in a load', like: lateJoiner, hit: removePeer },
  { name: 'removal in a load', like: lateJoiner, hit: removeMember },
  { name: 'damage in a load', like: corruptChunk, hit: damage },
  {
    name: 'loads of all members',
    like: kill,
    setup: 'all',
    hit: ({ world }) => (world.voters.every((id) => world.member(id).live === null) ? noUndo : null),
  },
];

/** The faults of runs with slow loads. */
export const LOAD_FAULTS: readonly LoadFault[] = ROWS.map(defineLoadFault);

/** The situations of slow loads that enough seeds must reach. */
export const LOAD_SITUATIONS: readonly string[] = [
  ...LOAD_FAULTS.map(({ situation }) => situation),
  ...Object.values(LOAD_OUTCOMES),
];
