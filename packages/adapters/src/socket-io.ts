import { setTimeout as delay } from 'node:timers/promises';
import {
  type Adapter,
  ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  type ClusterResponse,
} from 'socket.io-adapter';
import { checkOptions, checkSmalti, MILLISECONDS, NAME, type OptionRules } from './arguments.ts';
import type { Codec, SmaltiTopic, SmaltiTopics, TopicEvent } from './smalti.ts';
import { decodeMessage, encodeMessage } from './socket-io-codec.ts';

/** The options of {@link createAdapter}. */
export interface SocketIoAdapterOptions {
  /** The prefix of the topics. Servers with the same name form one Socket.IO cluster. Default `socket.io`. */
  readonly name?: string;
  /** An idle server announces itself at this interval, in milliseconds. Default 5,000. */
  readonly heartbeatInterval?: number;
  /** A server that has been silent for this many milliseconds is no longer waited for. Default 10,000. */
  readonly heartbeatTimeout?: number;
  /** Receives an error when a message may have been lost. By default it becomes a process warning, at most every ten seconds. */
  readonly onError?: (error: Error) => void;
}

/** The part of a Socket.IO namespace that the adapter reads itself. */
interface Namespace {
  readonly name: string;
}

type Settings = Required<SocketIoAdapterOptions>;

const OPTIONS: OptionRules<SocketIoAdapterOptions> = {
  name: NAME,
  heartbeatInterval: MILLISECONDS,
  heartbeatTimeout: MILLISECONDS,
  onError: [(value) => typeof value === 'function', 'a function'],
};
const RESUBSCRIBE_MS = 1_000;
/** How long a new adapter waits for the other servers to answer its first heartbeat. */
const MAX_DISCOVERY_MS = 5_000;
const WARNING_INTERVAL_MS = 10_000;

/** Messages are encoded before they are published, because a publish can be deferred while the application changes the data. */
const BYTES: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => bytes };

/**
 * Returns an adapter for Socket.IO: `new Server(httpServer, { adapter: createAdapter(smalti) })`.
 *
 * @throws TypeError for an invalid argument.
 */
export function createAdapter(
  smalti: SmaltiTopics,
  options: SocketIoAdapterOptions = {},
): (namespace: Namespace) => Adapter {
  checkSmalti('createAdapter', smalti, 'topic');
  checkOptions('createAdapter', options, OPTIONS);
  const {
    name = 'socket.io',
    heartbeatInterval = 5_000,
    heartbeatTimeout = 10_000,
    onError = throttledWarning(),
  } = options;
  if (heartbeatTimeout <= heartbeatInterval)
    throw new TypeError(
      `createAdapter: heartbeatTimeout is ${heartbeatTimeout}, but must be greater than heartbeatInterval (${heartbeatInterval})`,
    );
  // Socket.IO calls this with `new`, which an arrow function does not allow.
  return function adapterOf(namespace) {
    return new SmaltiAdapter(namespace, smalti, { name, heartbeatInterval, heartbeatTimeout, onError });
  };
}

function throttledWarning(): (error: Error) => void {
  let warnedAt = Number.NEGATIVE_INFINITY;
  return (error) => {
    if (performance.now() - warnedAt < WARNING_INTERVAL_MS) return;
    warnedAt = performance.now();
    process.emitWarning(error);
  };
}

/**
 * The adapter of one namespace. All servers subscribe to the topic `<name>#<namespace>`, and each server also subscribes to
 * `<name>#<namespace>#<id>` for responses.
 */
class SmaltiAdapter extends ClusterAdapterWithHeartbeat {
  readonly #smalti: SmaltiTopics;
  readonly #settings: Settings;
  readonly #closed = new AbortController();
  /**
   * Resolves after the first attempt to subscribe. Outgoing messages wait for this promise, because a response that arrived before the
   * subscription would be lost.
   */
  #subscribed: Promise<unknown> = Promise.resolve();
  /**
   * Resolves when the servers that were running at the start are known. Requests wait for this promise, or they would miss those
   * servers.
   */
  #discovered: Promise<unknown> = Promise.resolve();
  /** Resolves with the number of subscribers once the latest message has been published, or with 0 if publishing failed. */
  #published = Promise.resolve(0);
  #onReceived = (): void => {};

  constructor(namespace: Namespace, smalti: SmaltiTopics, settings: Settings) {
    const { heartbeatInterval, heartbeatTimeout } = settings;
    super(namespace, { heartbeatInterval, heartbeatTimeout });
    this.#smalti = smalti;
    this.#settings = settings;
  }

  override init(): void {
    this.#subscribed = Promise.all([
      this.#listen(this.#topic(), (message) => this.onMessage(message as ClusterMessage)),
      this.#listen(this.#topic(this.uid), (response) => this.onResponse(response as ClusterResponse)),
    ]);
    super.init();
    this.#discovered = this.#published.then((subscribers) => this.#discover(subscribers));
  }

  /** Announces to the other servers that this server has closed, and unsubscribes. */
  override async close(): Promise<void> {
    if (this.#closed.signal.aborted) return;
    super.close();
    this.#closed.abort();
    await this.#published;
  }

  override async serverCount(): Promise<number> {
    await this.#discovered;
    return await super.serverCount();
  }

  override async serverSideEmit(packet: unknown[]): Promise<void> {
    if (typeof packet.at(-1) === 'function') await this.#discovered;
    await super.serverSideEmit(packet);
  }

  /**
   * Resolves at once, because the base class delivers to this server's own sockets only after this promise resolves. Topics have no
   * offsets.
   */
  protected override async doPublish(message: ClusterMessage): Promise<string> {
    this.#send(this.#topic(), message);
    return '';
  }

  protected override async doPublishResponse(requester: string, response: ClusterResponse): Promise<void> {
    this.#send(this.#topic(requester), response);
  }

  #topic(...server: string[]): SmaltiTopic<Uint8Array> {
    return this.#smalti.topic([this.#settings.name, this.nsp.name, ...server].join('#'), { codec: BYTES });
  }

  #send(topic: SmaltiTopic<Uint8Array>, message: object): void {
    const publish = async (): Promise<number> => {
      const bytes = encodeMessage(message);
      await this.#subscribed;
      return await topic.publish(bytes);
    };
    this.#published = publish().catch((cause) => {
      this.#report('could not publish a message', cause);
      return 0;
    });
  }

  /** Receives a topic's messages until the adapter closes, and subscribes again after a failure. Resolves after the first attempt. */
  async #listen(topic: SmaltiTopic<Uint8Array>, receive: (message: unknown) => void): Promise<void> {
    const { signal } = this.#closed;
    const retry = async (cause: unknown): Promise<void> => {
      if (signal.aborted) return;
      if ((cause as { code?: unknown }).code === 'GROUP_CLOSED') return await this.close();
      if (this.#smalti.connection?.state === 'failed') {
        this.#report('has stopped, because its client has given up', cause);
        return await this.close();
      }
      this.#report('could not subscribe and will retry', cause);
      await delay(RESUBSCRIBE_MS, undefined, { signal }).catch(() => {});
      await this.#listen(topic, receive);
      if (!signal.aborted) super.init();
    };
    try {
      const events = await topic.subscribe({ signal });
      // The event stream ends without an error when this adapter or Smalti closes.
      void this.#consume(events, receive).then(() => this.close(), retry);
    } catch (cause) {
      void retry(cause);
    }
  }

  async #consume(
    events: AsyncIterable<TopicEvent<Uint8Array>>,
    receive: (message: unknown) => void,
  ): Promise<void> {
    for await (const event of events) {
      if (event.type === 'lagged') {
        this.#report('may have missed messages, because it fell behind or has reconnected');
        // The missed messages may include heartbeats, so all servers are asked for a new heartbeat.
        super.init();
        continue;
      }
      try {
        receive(decodeMessage(event.value));
      } catch (cause) {
        this.#report('could not handle a message', cause);
      }
      this.#onReceived();
    }
  }

  /**
   * Waits until the number of known servers reaches the topic's subscriber count. A subscriber need not be a server, so the wait is
   * bounded.
   */
  #discover(subscribers: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        this.#onReceived = () => {};
        clearTimeout(timer);
        resolve();
      };
      const timer = setTimeout(finish, MAX_DISCOVERY_MS).unref();
      this.#onReceived = async () => {
        if ((await super.serverCount()) >= subscribers) finish();
      };
      this.#onReceived();
    });
  }

  #report(problem: string, cause?: unknown): void {
    const reason = cause instanceof Error ? `: ${cause.message}` : '';
    const error = new Error(`the Socket.IO adapter of namespace ${this.nsp.name} ${problem}${reason}`, {
      cause,
    });
    process.nextTick(this.#settings.onError, error);
  }
}
