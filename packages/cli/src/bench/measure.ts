import { createHistogram } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import type { RedisAccess } from '../requests/redis-socket.ts';
import { type BenchKeys, randomText } from './bench-keys.ts';
import { LoadConnection } from './load-connection.ts';

/** The kind of workload. */
export type Workload = 'writes' | 'strong reads' | 'half of each';

/** The parameters of one measurement. */
export interface Measurement {
  readonly work: Workload;
  readonly connections: number;
  readonly size: number;
  readonly pipeline: number;
  readonly ms: number;
}

/** The results of a measurement. */
export interface MeasurementResult extends Measurement {
  /** The number of commands that succeeded. */
  readonly done: number;
  readonly perSecond: number;
  /** Latency percentiles in milliseconds; null if no command succeeded. */
  readonly p50: number | null;
  readonly p99: number | null;
  /** The number of failed commands by error code. `LOST` means that the connection was lost. */
  readonly errors: Readonly<Record<string, number>>;
}

/** How long a client waits before it reconnects. */
const RECONNECT_DELAY_MS = 100;

/**
 * Runs the measurement's clients in a closed loop, spread evenly over the nodes. The signal ends the
 * measurement early.
 */
export async function runMeasurement(
  measurement: Measurement,
  addresses: readonly string[],
  access: RedisAccess,
  keys: BenchKeys,
  signal: AbortSignal,
): Promise<MeasurementResult> {
  const clients = Array.from(
    { length: measurement.connections },
    (_, number) => new LoadClient(number, measurement, keys, addresses, access),
  );
  await Promise.all(clients.map((client) => client.connect()));
  const latenciesUs = createHistogram();
  const errors: Record<string, number> = {};
  const began = performance.now();
  const isOver = (): boolean => signal.aborted || performance.now() - began >= measurement.ms;
  const answered: OnReply = (line, ms) => {
    if (line !== null && !line.startsWith('-')) latenciesUs.record(Math.max(1, Math.ceil(ms * 1_000)));
    else {
      const code = line === null ? 'LOST' : (line.slice(1).split(' ')[0] ?? '');
      errors[code] = (errors[code] ?? 0) + 1;
    }
  };
  await Promise.all(clients.map((client) => client.run(isOver, answered)));
  const seconds = (performance.now() - began) / 1_000;
  const done = latenciesUs.count;
  const percentileMs = (percent: number) => (done === 0 ? null : latenciesUs.percentile(percent) / 1_000);
  return {
    ...measurement,
    done,
    perSecond: done / seconds,
    p50: percentileMs(50),
    p99: percentileMs(99),
    errors,
  };
}

/**
 * Called for each command with the first line of its reply, or null if the connection was lost, and with its
 * latency.
 */
type OnReply = (line: string | null, ms: number) => void;

/** One closed-loop client. If its connection is lost, it continues on the next node. */
class LoadClient {
  readonly #measurement: Measurement;
  readonly #keys: BenchKeys;
  readonly #value: string;
  readonly #addresses: readonly string[];
  readonly #access: RedisAccess;
  #connection: LoadConnection | null = null;
  #nextAddressIndex: number;
  #nextKeyNumber: number;

  constructor(
    number: number,
    measurement: Measurement,
    keys: BenchKeys,
    addresses: readonly string[],
    access: RedisAccess,
  ) {
    this.#measurement = measurement;
    this.#keys = keys;
    this.#value = randomText(measurement.size);
    this.#addresses = addresses;
    this.#access = access;
    this.#nextAddressIndex = number;
    // Each client starts at a different key, and cycles through all keys.
    this.#nextKeyNumber = Math.floor((number * keys.count) / measurement.connections);
  }

  /** Connects to the next node. Never rejects. */
  async connect(): Promise<void> {
    const address = this.#addresses[this.#nextAddressIndex++ % this.#addresses.length] as string;
    this.#connection = await LoadConnection.open(address, this.#access).catch(() => null);
  }

  async run(isOver: () => boolean, answered: OnReply): Promise<void> {
    // At least one pipeline is sent, even if this process is paused for the whole measurement.
    do {
      const connection = this.#connection;
      if (connection !== null && !connection.isLost) {
        await this.#runPipeline(connection, answered);
        continue;
      }
      if (connection === null) answered(null, 0);
      await pause(RECONNECT_DELAY_MS);
      await this.connect();
    } while (!isOver());
    this.#connection?.close();
  }

  /** Sends one pipeline of commands, and waits for all replies. */
  #runPipeline(connection: LoadConnection, answered: OnReply): Promise<void> {
    const { pipeline } = this.#measurement;
    const commands = Array.from({ length: pipeline }, () => this.#nextCommand());
    return new Promise((resolve) => {
      const sentAt = performance.now();
      let left = pipeline;
      connection.send(commands.join(''), pipeline, (line) => {
        answered(line, performance.now() - sentAt);
        left -= 1;
        if (left === 0) resolve();
      });
    });
  }

  #nextCommand(): string {
    const number = this.#nextKeyNumber++;
    const { work } = this.#measurement;
    const reads = work === 'strong reads' || (work === 'half of each' && number % 2 === 0);
    return reads ? this.#keys.get(number) : this.#keys.set(number, this.#value);
  }
}
