import { readFrames, toClusterId } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { type LogReplayOptions, logReplay } from '@smalti/log-replay';
import { FaultyProvider } from '@smalti/simulation/faulty-provider';
import { simHasher } from '@smalti/simulator';
import { LedgerMachine } from './number-machines.ts';
import { SimCluster, type SimClusterOptions } from './sim-cluster.ts';
import type { SentMessage } from './wire-tap.ts';

type Options = Partial<SimClusterOptions<LedgerMachine>> & {
  readonly replay?: LogReplayOptions;
};

/** Quick elections, so that leaders can change often. */
const TIMING = { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500 };
const WINDOW_BYTES = 4000;

const codec = logReplay().messages(1);

/** A ledger cluster on slow links, in which any sync provider can be made to send false responses. */
export class LedgerCluster extends SimCluster<number, void, number, LedgerMachine> {
  readonly faultyPeers: Map<string, FaultyProvider>;
  /** The number of entries sent to each node in response to its sync requests. */
  readonly served = new Map<string, number>();
  /**
   * A counter for the cluster's own writes. It counts down, so it never collides with the numbers that
   * clients write.
   */
  #nextOwnValue = -1;

  constructor(options: Options) {
    const { replay = { batchEntries: 10, requestsPerPeer: 1 }, ...rest } = options;
    const faultyPeers = new Map<string, FaultyProvider>();
    super({
      size: 5,
      machine: () => new LedgerMachine(),
      sync: (id) => {
        const faultyPeer = faultyPeers.get(id) ?? new FaultyProvider();
        faultyPeers.set(id, faultyPeer);
        return [faultyPeer.wrap(logReplay(replay))];
      },
      ...rest,
      tap: { windowBytes: rest.join?.limits?.windowBytes ?? WINDOW_BYTES },
      join: { timing: TIMING, limits: { windowBytes: WINDOW_BYTES }, ...rest.join },
      simulation: {
        ...rest.simulation,
        network: { delay: [0.5, 2], bytesPerMs: 20, detectionMs: 200, ...rest.simulation?.network },
      },
    });
    this.faultyPeers = faultyPeers;
    this.tap.listen((sent) => this.#countServed(sent));
  }

  #countServed({ from, to, body }: SentMessage): void {
    if (body.type !== 'sync') return;
    const message = codec.decode(body.bytes);
    // A run that is cut off cannot be read, and an error here would count as one of the transport.
    if (message.type !== 'run' || this.faultyPeers.get(from)?.lie === 'cut off') return;
    this.served.set(to, (this.served.get(to) ?? 0) + readFrames(message.frames).length);
  }

  faultyPeer(id: string): FaultyProvider {
    const faultyPeer = this.faultyPeers.get(id);
    if (faultyPeer === undefined) throw new Error(`${id} never began`);
    faultyPeer.framer = new Framer(toClusterId(this.member(id).group.status().cluster ?? ''), simHasher);
    return faultyPeer;
  }

  async grow(count: number): Promise<void> {
    const leader = await this.untilLeader();
    for (let done = 0; done < count; done += 50) {
      const calls = Array.from({ length: Math.min(50, count - done) }, () => {
        this.#nextOwnValue -= 1;
        return leader.group.execute(this.#nextOwnValue, { timeoutMs: 60_000 });
      });
      await this.sim.complete(Promise.all(calls));
    }
  }

  /** Returns the inconsistencies among the running nodes. */
  problems(): string[] {
    const [first, ...others] = this.running;
    const problems = [...this.members.values()].flatMap(({ id, faults }) =>
      faults.map((fault) => `${id}: ${fault}`),
    );
    for (const { id, machine } of others) {
      if (JSON.stringify(machine.entries) !== JSON.stringify(first?.machine.entries)) {
        problems.push(`${id} has ${machine.entries.length} entries, and ${first?.id} others`);
      }
    }
    return problems;
  }
}
