import { toHex } from '../../../codec/hex.ts';
import { CONTRACTS, type PluginDescriptor } from '../../../contracts/descriptor.ts';
import {
  type GroupLog,
  type LogStore,
  NO_HARD_STATE,
  type NodeRecord,
  type StoreCallback,
  type StoreIdentity,
} from '../../../contracts/storage/log-store.ts';
import { invariant } from '../../../errors/invariant.ts';
import { SmaltiError } from '../../../errors/smalti-error.ts';
import type { Scheduler } from '../../../ports/clock.ts';
import type { Random } from '../../../ports/random.ts';
import { ORIGIN } from '../../../vocabulary/cursor.ts';
import { type GroupId, type PeerId, toIncarnation } from '../../../vocabulary/ids.ts';
import { withShape } from '../../validation/shapes.ts';
import { KEPT_LOGS } from '../../validation/stored-shapes.ts';
import { type KeptLogs, type LogChange, type LogMedium, outlineOf } from './log-medium.ts';
import { closeQuietly, storageErrorOf } from './medium-errors.ts';
import { MediumLog } from './medium-log.ts';
import { MediumQueue } from './medium-queue.ts';
import { OutlinedLog } from './outlined-log.ts';

/** The options of `storeOver`. */
export interface StoreOver {
  /** The node that owns the store. */
  readonly node: PeerId;
  /** Defers work to the end of this event loop turn. */
  readonly scheduler: Pick<Scheduler, 'endOfTurn'>;
  /** Generates the incarnation of a new store. */
  readonly random: Random;
  /** The name and version of the package that provides the medium. */
  readonly plugin: Pick<PluginDescriptor, 'name' | 'version'>;
}

/**
 * Creates a log store on top of a durable medium. The store keeps in memory the metadata of each log (its
 * outline, a few bytes per entry) and the entries that are not yet durable. It batches changes while the
 * medium is busy, calls callbacks in order, and rolls back changes that a full medium rejects.
 *
 * Rejects with `STORAGE_FOREIGN` if the medium belongs to another node, with `PLUGIN_MISMATCH` if the result
 * of `load` has the wrong shape, or with the medium's error. In each case it closes the medium.
 */
export async function storeOver(medium: LogMedium, given: StoreOver): Promise<LogStore> {
  let method: keyof LogMedium = 'load';
  try {
    const loaded = withShape(await medium.load(), KEPT_LOGS, `load of ${medium.location}`) ?? null;
    if (loaded === null) method = 'commit';
    const kept = loaded ?? (await initializeMedium(medium, given));
    const { node } = kept.identity;
    if (node === given.node)
      return new MediumStore(new MediumQueue(medium, given.scheduler), kept, given.plugin);
    const text = `${medium.location} belongs to node ${node}, but this node is ${given.node}: give each node its own storage`;
    throw new SmaltiError('STORAGE_FOREIGN', text, { details: { owner: node, node: given.node } });
  } catch (error) {
    await closeQuietly(medium);
    throw storageErrorOf(error, medium.location, method);
  }
}

async function initializeMedium(medium: LogMedium, { node, random }: StoreOver): Promise<KeptLogs> {
  const identity: StoreIdentity = { node, incarnation: toIncarnation(toHex(random.bytes(16))) };
  await medium.commit([{ kind: 'identity', identity }]);
  return { identity, record: new Uint8Array(0), logs: [] };
}

class MediumStore implements LogStore {
  readonly descriptor: PluginDescriptor;
  readonly identity: StoreIdentity;
  readonly durable = true;
  readonly record: NodeRecord;
  readonly #queue: MediumQueue;
  readonly #logs: Map<GroupId, OutlinedLog>;
  readonly #openGroups = new Set<GroupId>();

  constructor(line: MediumQueue, { identity, record, logs }: KeptLogs, plugin: StoreOver['plugin']) {
    this.descriptor = { ...plugin, contract: 'log-store', contractVersion: CONTRACTS['log-store'] };
    this.identity = identity;
    this.record = createNodeRecord(line, record);
    this.#queue = line;
    this.#logs = new Map(logs.map((outline) => [outline.group, new OutlinedLog(outline)]));
  }

  get groups(): readonly GroupId[] {
    return [...this.#logs.keys()];
  }

  openGroup(group: GroupId, done: StoreCallback<GroupLog>): void {
    invariant(!this.#openGroups.has(group), `the log of group ${group} is open at most once`);
    this.#openGroups.add(group);
    const known = this.#logs.get(group);
    const head = { group, base: ORIGIN, configuration: null };
    const log = known ?? new OutlinedLog(outlineOf({ ...head, hardState: NO_HARD_STATE }, []));
    const changes: readonly LogChange[] = known ? [] : [{ kind: 'base', ...head }];
    const onWritten: StoreCallback = (error) => {
      if (error === null) this.#logs.set(group, log);
      else this.#openGroups.delete(group);
      const opened =
        error === null ? new MediumLog(log, this.#queue, () => this.#openGroups.delete(group)) : null;
      // The log is null on an error, which the callback's type cannot express.
      done(error, opened as GroupLog);
    };
    this.#queue.submit({ changes, done: onWritten });
  }

  /**
   * Does nothing, because every fault of the storage backend (medium) is reported to the call that found it.
   */
  onFault(): void {}

  close(done: StoreCallback): void {
    this.#queue.close(done);
  }
}

function createNodeRecord(line: MediumQueue, kept: Uint8Array): NodeRecord {
  let record = kept;
  return {
    get bytes() {
      return record;
    },
    replace(bytes, done) {
      const onWritten: StoreCallback = (error) => {
        if (error === null) record = bytes;
        done(error);
      };
      line.submit({ changes: [{ kind: 'record', bytes }], done: onWritten });
    },
  };
}
