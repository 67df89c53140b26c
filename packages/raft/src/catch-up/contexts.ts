import type { AnyStateMachine, LogView, PeerId, SnapshotView, SyncContext } from '@smalti/core';
import { forwardingTo } from '@smalti/core/internal';
import { MAX_READ_BYTES, MAX_READS } from './bounds.ts';
import { refusedError } from './errors.ts';
import type { HostContext } from './host-context.ts';
import type { StrategyCodecs } from './strategy-codecs.ts';
import type { StrategyInstance } from './strategy-instance.ts';

/**
 * Builds the context of a sync provider or session from the properties that both share, plus those in `own`.
 *
 * It exposes the group's own objects, not copies. A strategy is trusted code, like the state machine, and
 * changes the group only through validated requests.
 */
export function createContext<Own extends { readonly snapshots: SnapshotView | null }>(
  instance: StrategyInstance,
  { port, peers, warnings }: HostContext,
  codecs: StrategyCodecs,
  own: Own,
): SyncContext<AnyStateMachine, unknown> & Own {
  const { clock, random, hasher, logger } = port.platform;
  const common: Omit<SyncContext<AnyStateMachine, unknown>, 'snapshots'> = {
    machine: port.machine,
    log: createLogView(instance, port.log),
    get committed() {
      return port.committed();
    },
    get applied() {
      return port.applied();
    },
    localId: port.localId,
    groupId: port.groupId,
    networkId: port.networkId,
    get bonds() {
      return port.bonds();
    },
    clock: { now: () => clock.now() },
    random: { next: () => random.next() },
    hasher,
    logger: warnings.limit(codecs.name, logger.with({ strategy: codecs.name })),
    timing: port.timing,
    maxMessageBytes: port.maxMessageBytes,
    leader: () => (port.leader() === port.localId && !port.leads() ? null : port.leader()),
    sendTo: forwardingTo(codecs.encoders, (peer: PeerId, message: unknown) =>
      peers.send(codecs, peer, message, instance.role),
    ),
    broadcast: (message: unknown) => peers.broadcast(codecs, message, instance.role),
    start: (work, tag) => instance.start(work, tag),
    wakeAfter: (ms) => instance.wakeAfter(ms),
  };
  const members = Object.defineProperties(common, Object.getOwnPropertyDescriptors(own));
  return instance.makeRevocable(members as SyncContext<AnyStateMachine, unknown> & Own);
}

/**
 * Returns a read-only view of the log. More than 64 pending reads are refused with `SYNC_REFUSED`. One read
 * returns at most 32 MiB, unless a single entry is larger.
 */
function createLogView(instance: StrategyInstance, log: LogView): LogView {
  const { strategy } = instance;
  let reads = 0;
  const view: LogView = {
    get base() {
      return log.base;
    },
    get last() {
      return log.last;
    },
    get available() {
      return log.available;
    },
    termAt: (index) => log.termAt(index),
    read: (first, last, maxBytes, done) => {
      if (!Number.isSafeInteger(first) || !Number.isSafeInteger(last) || first < 0 || last < first) {
        throw new RangeError(`${strategy}: cannot read entries ${first} to ${last}`);
      }
      if (!(maxBytes >= 0) || typeof done !== 'function') {
        throw new RangeError(`${strategy}: read needs a byte limit and a callback`);
      }
      if (reads >= MAX_READS) throw refusedError(strategy, `${MAX_READS} reads are already in flight`);
      reads += 1;
      log.read(first, last, Math.min(maxBytes, MAX_READ_BYTES), (error, entries) => {
        instance.post(() => {
          reads -= 1;
          instance.call('the callback of read', () => done(error, entries));
        });
      });
    },
  };
  return instance.makeRevocable(view, 'log');
}
