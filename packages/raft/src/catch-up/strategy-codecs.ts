import { type AnyStateMachine, type Codec, isSnapshotStateMachine, SmaltiError } from '@smalti/core';
import { missingMethod, synchronous } from '@smalti/core/internal';
import { checkDescriptor, checkedCodec } from '@smalti/core-internal';
import type { AnyStateSync } from '../api/sync.ts';
import { MAX_STRATEGIES, MAX_VERSIONS } from './bounds.ts';
import type { SyncOffer } from './port.ts';

const STRATEGY_NAME_PATTERN = /^[A-Za-z0-9._-]{1,64}$/;
const MAX_VERSION = 65_535;

/** Returns true for a valid strategy name: 1 to 64 characters of `A-Z a-z 0-9 . _ -`. */
export function isStrategyName(text: unknown): text is string {
  return typeof text === 'string' && STRATEGY_NAME_PATTERN.test(text);
}

/** Returns true for a valid range: within 1 to 65,535, and with at most `MAX_VERSIONS` versions. */
export function isVersionRange(min: unknown, max: unknown): boolean {
  return (
    Number.isSafeInteger(min) &&
    Number.isSafeInteger(max) &&
    (min as number) >= 1 &&
    (min as number) <= (max as number) &&
    (max as number) <= MAX_VERSION &&
    (max as number) - (min as number) < MAX_VERSIONS
  );
}

function throwBadOption(text: string, details: Readonly<Record<string, unknown>>): never {
  throw new SmaltiError('BAD_OPTION', text, { details });
}

/**
 * Validates a group's strategies before they are used. Both `join` and the host call this.
 *
 * @throws SmaltiError `PLUGIN_MISMATCH` for an incompatible plugin, or `BAD_OPTION` for an invalid name,
 * version range or signature, a duplicate name, or more than 16 strategies.
 */
export function checkStrategies(strategies: readonly AnyStateSync[]): void {
  if (strategies.length > MAX_STRATEGIES) {
    throwBadOption(
      `a group can have at most ${MAX_STRATEGIES} sync strategies, but got ${strategies.length}`,
      {
        strategies: strategies.length,
      },
    );
  }
  const names = new Set<string>();
  for (const strategy of strategies) {
    checkDescriptor(strategy?.descriptor, 'state-sync');
    const { name, wireVersions, signature } = strategy;
    if (!isStrategyName(name)) {
      const rule = 'must be 1 to 64 characters of A-Z a-z 0-9 . _ -';
      throwBadOption(`the name of a sync strategy ${rule}, but got ${JSON.stringify(name)?.slice(0, 80)}`, {
        name,
      });
    }
    if (names.has(name))
      throwBadOption(`two sync strategies are named ${name}: names must be unique in a group`, { name });
    names.add(name);
    if (!isVersionRange(wireVersions?.min, wireVersions?.max)) {
      const range = `${wireVersions?.min} to ${wireVersions?.max}`;
      const rule = `integers from 1 to ${MAX_VERSION}, min not above max, at most ${MAX_VERSIONS} versions`;
      throwBadOption(`${name}: the wire versions are ${range}, but must be ${rule}`, { name, wireVersions });
    }
    if (typeof signature !== 'string' || signature === '')
      throwBadOption(`${name}: the signature is empty`, { name });
    for (const method of ['messages', 'createProvider'] as const)
      if (typeof strategy[method] !== 'function') throw missingMethod(`${method} of ${name}`);
  }
}

/**
 * Checks the strategies of a group whose log is compacted.
 * @throws SmaltiError `BAD_OPTION` if all of them need the whole log.
 */
export function requireCheckpointStrategy(strategies: readonly AnyStateSync[]): void {
  if (strategies.some(({ installs }) => installs !== false)) return;
  const names = strategies.map(({ name }) => name);
  throwBadOption(
    `the log is compacted, so ${names.join(', ')} cannot serve a node that lags far behind; add snapshotSync() to the option sync`,
    { names },
  );
}

/** A strategy, as far as the field `children` describes it. */
export type StrategyOutline = NonNullable<AnyStateSync['children']>[number];

/** Returns the strategies, each followed by all those that it combines. */
export function withDescendants(strategies: readonly StrategyOutline[]): StrategyOutline[] {
  return strategies.flatMap((strategy) => [strategy, ...withDescendants(strategy.children ?? [])]);
}

/**
 * Checks the strategies of a group without checkpoints. A machine without snapshots can never have any, so
 * one list may serve all machines, as long as it has a strategy that needs none.
 * @throws SmaltiError `BAD_OPTION` if the strategies promise a compaction that would never happen.
 */
export function checkStrategiesWithoutCheckpoints(
  strategies: readonly AnyStateSync[],
  machine: AnyStateMachine,
): void {
  const leaves = withDescendants(strategies).filter(({ children }) => children === undefined);
  const names = leaves.filter(({ installs }) => installs === true).map(({ name }) => name);
  const hasSnapshots = isSnapshotStateMachine(machine);
  if (names.length === 0 || (!hasSnapshots && names.length < leaves.length)) return;
  const remedy = hasSnapshots
    ? 'give composeNode plugins.checkpointStore, such as openChunks, or give join the option checkpoints with a store'
    : `make ${machine.descriptor.name} a SnapshotStateMachine, or add logReplay() to sync to keep the whole log`;
  throwBadOption(
    `sync has ${names.join(', ')}, but the group has no checkpoints, so its log would never be compacted: ${remedy}`,
    { option: 'sync', names },
  );
}

/** Caches a strategy's name and message codecs. */
export class StrategyCodecs {
  readonly name: string;
  readonly offer: SyncOffer;
  readonly #codecs = new Map<number, Codec<unknown>>();

  /**
   * @throws SmaltiError `PLUGIN_MISMATCH` if a version has no codec, or any error from the strategy's
   * `messages`.
   */
  constructor(strategy: AnyStateSync) {
    const { min, max } = strategy.wireVersions;
    this.name = strategy.name;
    this.offer = Object.freeze({ strategy: this.name, min, max, signature: strategy.signature });
    for (let version = min; version <= max; version++) {
      const codec = synchronous(strategy.messages(version), `messages of ${this.name}`);
      if (typeof codec?.encode !== 'function' || typeof codec.decode !== 'function') {
        const text = `${this.name} declares message version ${version}, but its method messages returned no codec for it`;
        throw new SmaltiError('PLUGIN_MISMATCH', text, { details: { strategy: this.name, version } });
      }
      this.#codecs.set(version, checkedCodec(codec, `messages(${version})`, this.name));
    }
  }

  /** The functions that may receive an outgoing message. */
  get encoders(): readonly Codec<unknown>['encode'][] {
    return [...this.#codecs.values()].map(({ encode }) => encode);
  }

  /** @throws any error from the strategy's codec. */
  decode(version: number, bytes: Uint8Array): unknown {
    return this.#codecs.get(version)?.decode(bytes);
  }

  /** @throws RangeError if the message is longer than `max` bytes, or any error from the strategy's codec. */
  encode(version: number, message: unknown, max: number): Uint8Array {
    const bytes = this.#codecs.get(version)?.encode(message);
    if (bytes === undefined) throw new RangeError(`${this.name} has no message version ${version}`);
    if (bytes.length > max) {
      throw new RangeError(
        `${this.name}: a message has ${bytes.length} bytes, but at most ${max} are allowed`,
      );
    }
    return bytes;
  }
}
