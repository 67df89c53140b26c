import { jsonCodec, type SmaltiError, type StateMachine } from '@smalti/core';
import { CLUSTER_INTERNALS, type ClusterInternals } from 'smalti/internal';
import { testCluster } from 'smalti/testing';

const ROUNDS = 6;
const WRITES_PER_ROUND = 60;
const TIMING = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500 };
/** This limit makes forwarded batches wait on the leader, which refuses further ones meanwhile. */
const LIMITS = { maxUncommitted: 4 };

/**
 * Records the numbers that it applies. Its codec rejects those that `isRefused` selects, unless it has
 * accepted them before.
 */
class JournalMachine implements StateMachine<number, null, null> {
  readonly descriptor = {
    name: 'journal',
    version: '1.0.0',
    contract: 'state-machine',
    contractVersion: 1,
  } as const;
  readonly signature = 'journal/1';
  readonly queries = jsonCodec<null>();
  readonly results = jsonCodec<null>();
  readonly applied: number[] = [];
  readonly #numberCodec = jsonCodec<number>();
  readonly #accepted = new Set<number>();
  readonly commands = {
    encode: (value: number) => this.#numberCodec.encode(value),
    decode: (bytes: Uint8Array): number => {
      const value = this.#numberCodec.decode(bytes);
      if (!this.#accepted.has(value) && this.isRefused(value)) throw new RangeError(`${value} is unknown`);
      this.#accepted.add(value);
      return value;
    },
  };
  isRefused = (_value: number): boolean => false;

  apply(value: number): null {
    this.applied.push(value);
    return null;
  }

  query(): null {
    return null;
  }
}

interface Writer {
  readonly kind: 'execute' | 'feed' | 'client';
  send(value: number): Promise<unknown>;
}

/** A write, whose value is its position among all writes. */
interface Write {
  readonly writer: Writer;
  readonly error: SmaltiError | null;
}

/**
 * Members and clients write through leaders that have little capacity, and that each cannot decode other
 * commands, while links are cut and leaders change. Returns the kinds of writers that a leader refused.
 * @throws Error if a write is lost, doubled or out of order.
 */
export async function runRefusedForwards(seed: number): Promise<ReadonlySet<string>> {
  const machine = () => new JournalMachine();
  const cluster = await testCluster({ seed, now: 0, machine, timing: TIMING });
  try {
    const { time, nodes } = CLUSTER_INTERNALS.get(cluster) as ClusterInternals;
    const { network, random } = time.simulation;
    network.set({ delay: [0.1, 3] });
    for (const node of nodes) {
      node.config = { ...node.config, settings: { limits: LIMITS } };
      await cluster.restart(node.id);
    }
    const journals = nodes.map(({ machine }) => machine.current?.inner as JournalMachine);
    const writers: Writer[] = [];
    for (const [at, { group }] of cluster.nodes.entries()) {
      // A node must decode the entries of other leaders, so it refuses only once it has applied them.
      (journals[at] as JournalMachine).isRefused = (value) => {
        const { role, term, applied } = group.status();
        return role === 'leader' && applied.term === term && value % 7 === 0 && value % 3 !== at;
      };
      const client = await cluster.connect({ nodes: cluster.ids.toSpliced(at, 1) });
      writers.push(
        { kind: 'execute', send: (value) => group.execute(value) },
        { kind: 'feed', send: (value) => group.feed(value) },
        { kind: 'client', send: (value) => client.execute(value) },
      );
    }
    const pending: Promise<Write>[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const leader = await cluster.leader();
      const follower = random.pick(cluster.ids.filter((id) => id !== leader));
      const faults = [
        () => cluster.partition([leader]),
        () => cluster.cut(leader, follower),
        () => network.reset(leader, follower),
      ];
      const faultAt = random.below(WRITES_PER_ROUND);
      let writer = random.pick(writers);
      for (let step = 0; step < WRITES_PER_ROUND; step++) {
        // A run of one writer's commands keeps several of its batches in flight.
        if (random.below(4) === 0) writer = random.pick(writers);
        pending.push(write(writer, pending.length));
        if (step === faultAt) faults[round % faults.length]?.();
        await cluster.advance(random.below(2));
      }
      await cluster.advance(2 * TIMING.electionMaxMs);
      cluster.heal();
      await cluster.run(Promise.all(pending));
    }
    await cluster.run(Promise.all(cluster.nodes.map(({ group }) => group.query(null))));
    const writes = await Promise.all(pending);
    for (const { applied } of journals) checkWrites(writes, applied);
    return new Set(
      writes
        .filter(({ error }) => error?.message.includes('the leader refused'))
        .map(({ writer }) => writer.kind),
    );
  } finally {
    await cluster.close();
  }
}

function write(writer: Writer, value: number): Promise<Write> {
  return writer.send(value).then(
    () => ({ writer, error: null }),
    (error) => ({ writer, error }),
  );
}

function checkWrites(writes: readonly Write[], applied: readonly number[]): void {
  const lastPlaces = new Map<Writer, number>();
  for (const [value, { writer, error }] of writes.entries()) {
    const broken = (text: string) => new Error(`write ${value} (${writer.kind}) ${text}`);
    const place = applied.indexOf(value);
    if (place === -1) {
      // The reply to `feed` promises only that a leader has appended the command.
      if (error === null && writer.kind !== 'feed') throw broken('was acknowledged, but is lost');
      continue;
    }
    if (applied.lastIndexOf(value) !== place) throw broken('was applied twice');
    if (error?.outcome === 'not-applied') throw broken(`was applied despite its error: ${error.message}`);
    if (place < (lastPlaces.get(writer) ?? 0)) throw broken('was applied before an earlier write');
    lastPlaces.set(writer, place);
  }
}
