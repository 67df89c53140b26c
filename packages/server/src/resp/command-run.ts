import type { KvCommand } from '@smalti/keyspace';
import type { LastSent } from './active-clients.ts';
import type { ServerFacts } from './connection-state.ts';
import { type Answered, type Step, Steps } from './steps.ts';

/** These answer with a few bytes and need no more than their key: as steps of a transaction they do what they do by themselves. */
const JOINABLE: ReadonlySet<KvCommand['op']> = new Set([
  'set',
  'setat',
  'mset',
  'del',
  'incrby',
  'incrbyfloat',
  'append',
  'expire',
  'expireat',
  'persist',
  'hset',
  'hdel',
  'hincrby',
  'push',
  'sadd',
  'srem',
  'zadd',
  'zincrby',
  'zrem',
]);
/** What is longer is sent by itself: to copy it once more costs more than an entry does. */
const MOST_BYTES = 64 * 1024;
/** The version of the state machine that has transactions. */
const SINCE = 2;
/** What a word, and a step, may take in the log besides their bytes. */
const WORD_BYTES = 8;
const STEP_BYTES = 16;
const LIMITS_BYTES = 32;

/** A client that has waited for its replies so often, one after the other, is one that does. */
const WAITS = 16;

/**
 * Commands of one connection that were read in one go are sent as one: most of what a command costs, on every node, is then paid once
 * for all of them. Those of a client that waits for its replies share that with what others have sent in the same turn.
 *
 * What is shared is in an order of its own, and not in that of the connection: so nothing else of it is begun before it was answered.
 */
export class CommandRun {
  readonly #server: Pick<ServerFacts, 'machineVersion' | 'connections' | 'sharedRuns'>;
  readonly #most: number;
  readonly #send: (command: KvCommand, answered: Answered) => void;
  #gathers = false;
  #steps = new Steps();
  #isShared = false;
  readonly #lastShared: LastSent = { stretch: null };
  /** So often the client has yet to wait for its replies. */
  #toWait = WAITS;

  constructor(
    server: Pick<ServerFacts, 'machineVersion' | 'maxCommandBytes' | 'connections' | 'sharedRuns'>,
    send: (command: KvCommand, answered: Answered) => void,
  ) {
    this.#server = server;
    this.#most = Math.min(MOST_BYTES, server.maxCommandBytes);
    this.#send = send;
  }

  /** Commands that are kept. */
  get size(): number {
    return this.#steps.size;
  }

  /** Nothing else of the connection may be begun. */
  get isShared(): boolean {
    return this.#isShared;
  }

  /** More commands may follow at once: they are kept until {@link end}. */
  begin(): void {
    this.#gathers = true;
  }

  /** @param isAll nothing of the connection is under way but what is kept here, nor has a part of another request come. */
  end(isAll: boolean): void {
    this.#gathers = false;
    if (this.size === 0) return;
    if (!isAll) this.#toWait = WAITS;
    else if (this.#toWait > 0) this.#toWait--;
    else if (this.#share()) return;
    this.flush();
  }

  /** The client has sent more. */
  heard(): void {
    if (this.#isShared) this.#toWait = WAITS;
  }

  /** Takes a command that was sent in these words, unless it has to be sent by itself. */
  take(command: KvCommand, words: readonly string[], answered: Answered): boolean {
    if (!this.#gathers || !isStep(command)) return false;
    let bytes = STEP_BYTES + (command.limits === undefined ? 0 : LIMITS_BYTES);
    for (const word of words) bytes += WORD_BYTES + word.length;
    if (this.#steps.bytes + bytes > this.#most) this.flush();
    if (bytes > this.#most) return false;
    this.#steps.add(command, bytes, answered);
    return true;
  }

  /** Sends what was kept: before anything else of the connection that goes to the group. */
  flush(): void {
    if (this.size > 0) this.#sendAlone(this.#taken());
  }

  #taken(): Steps {
    const steps = this.#steps;
    this.#steps = new Steps();
    return steps;
  }

  #sendAlone(steps: Steps): void {
    const isOne = steps.size === 1 || this.#server.machineVersion >= SINCE;
    for (const each of isOne ? [steps] : steps.each) {
      this.#send(each.command, (error, result) => each.tell(error, result));
    }
  }

  /** False if it has to be sent alone. */
  #share(): boolean {
    const { machineVersion, connections, sharedRuns } = this.#server;
    // An only client would wait for the end of the turn, and for nobody.
    if (machineVersion < SINCE || connections < 2 || !sharedRuns.canTake(this.#steps.bytes)) return false;
    this.#isShared = true;
    sharedRuns.add(this.#taken(), this.#lastShared, (refused) => {
      this.#isShared = false;
      if (refused !== null) this.#sendAlone(refused);
    });
    return true;
  }
}

/** True if it can be one of several. What a key held before can be as long as anything. */
function isStep(command: KvCommand): command is Step {
  if (command.op === 'set') return !command.get;
  return JOINABLE.has(command.op) && !(command.op === 'setat' && command.get === 'yes');
}
