/** Validates the options of a composed node before anything is opened. */

import { SmaltiError, textCodec, toNetworkId, toPeerId } from '@smalti/core';
import { checkOptions, checkOptionsObject, isOptionsObject, type OptionNames } from '@smalti/core-internal';
import type { ComposedJoinOptions, ComposeOptions } from '../api/composed-node.ts';
import type { JoinOptions } from '../api/group.ts';
import type { Limits, Timing } from '../api/options.ts';
import { checkFactory, createStrategies, type FactoryKind } from './factories.ts';

type AnyJoinOptions = ComposedJoinOptions<unknown, unknown, unknown>;

const NODE_OPTIONS: OptionNames<ComposeOptions> = {
  id: true,
  network: true,
  data: true,
  allowUnlockedDirectory: true,
  listen: true,
  advertise: true,
  platform: true,
  plugins: true,
  markEveryMs: true,
};
const PLUGINS: OptionNames<ComposeOptions['plugins']> = {
  logStore: true,
  checkpointStore: true,
  transport: true,
};
const JOIN_OPTIONS: OptionNames<AnyJoinOptions> = {
  keys: true,
  group: true,
  machine: true,
  preparer: true,
  sync: true,
  namedBy: true,
  validators: true,
  peers: true,
  join: true,
  discovery: true,
  autoInit: true,
  voters: true,
  ephemeral: true,
  actionDrainTimeoutMs: true,
  acceptReplayedState: true,
  ticket: true,
  checkJoiner: true,
  preference: true,
  policy: true,
  ordered: true,
  bootstrap: true,
  checkBootstrap: true,
  restored: true,
  leadAloneAtOnce: true,
  leasesAreOrphaned: true,
  onLoadProgress: true,
  signal: true,
  cluster: true,
  timing: true,
  reads: true,
  limits: true,
  checkpoints: true,
  backup: true,
};
const CHECKPOINT_OPTIONS: OptionNames<NonNullable<AnyJoinOptions['checkpoints']>> = {
  directory: true,
  store: true,
  everyBytes: true,
  everyEntries: true,
  everyMs: true,
  fullEveryMs: true,
  keepBytes: true,
  cutBytesPerSecond: true,
  abandonMs: true,
  divergenceSpan: true,
  saver: true,
  format: true,
  paging: true,
};
const TIMING_OPTIONS: OptionNames<Timing> = {
  heartbeatMs: true,
  electionMinMs: true,
  electionMaxMs: true,
  diskStallMs: true,
  commitDelayMs: true,
};
const LIMIT_OPTIONS: OptionNames<Limits> = {
  maxCommandBytes: true,
  maxPendingBytes: true,
  maxPending: true,
  maxHandleBytes: true,
  maxHandlePending: true,
  maxAppendBytes: true,
  maxInflightBytes: true,
  windowBytes: true,
  maxUncommitted: true,
  maxUncommittedBytes: true,
};

/** Maps names that `openSmalti` and `createNode` take to those of a composed node. */
const OTHER_NAMES = new Map([
  ['key', 'keys'],
  ['strategies', 'sync'],
  ['store', 'logStore'],
  ['archive', 'backup'],
]);

/** @throws SmaltiError `BAD_OPTION`. */
export function checkComposeOptions(options: ComposeOptions): void {
  checkNames('composeNode', options, NODE_OPTIONS);
  const { id, network, data, listen, advertise, platform, plugins } = options;
  // A factory that was called by mistake may reject, which must not end the process before the mistake is
  // reported.
  for (const value of Object.values(plugins ?? {})) if (value instanceof Promise) value.catch(() => {});
  checkNames('plugins', plugins, PLUGINS);
  for (const kind of Object.keys(PLUGINS) as FactoryKind[]) {
    if (kind !== 'checkpointStore' || plugins[kind] !== undefined)
      checkOption(`plugins.${kind}`, () => checkFactory(kind, plugins[kind]));
  }
  checkOption('id', () => toPeerId(checkText(id, 'n1')));
  if (network !== undefined) checkOption('network', () => toNetworkId(checkText(network, 'shop')));
  checkOption('data', () => checkText(data, 'data/n1'));
  checkOption('listen', () => checkText(listen, '127.0.0.1:9001'));
  if (advertise !== undefined) checkOption('advertise', () => checkText(advertise, '10.0.0.1:9001'));
  if (typeof platform?.openDisk !== 'function')
    throw badOption('platform', 'must have the port openDisk, as the result of nodePlatform() does');
}

/**
 * Returns the options in the form that every node takes, without those of checkpoints.
 * @throws SmaltiError `BAD_OPTION`, `PLUGIN_MISMATCH`.
 */
export function toJoinOptions<C, Q, R>(options: ComposedJoinOptions<C, Q, R>): JoinOptions<C, Q, R> {
  checkOptions('join', options, JOIN_OPTIONS);
  const { keys, sync, checkpoints = {}, ...others } = options;
  checkOptions('checkpoints', checkpoints, CHECKPOINT_OPTIONS);
  checkOptions('timing', others.timing ?? {}, TIMING_OPTIONS);
  checkOptions('limits', others.limits ?? {}, LIMIT_OPTIONS);
  if (checkpoints.directory !== undefined)
    checkOption('checkpoints.directory', () => checkText(checkpoints.directory, 'data/n1/orders'));
  if (typeof others.machine !== 'object' || others.machine === null)
    throw badOption('machine', 'must be a state machine; call a definition to get one, as in guestBook()');
  if (others.peers !== undefined && !isOptionsObject(others.peers))
    throw badOption('peers', "must map ids to addresses, as in { n1: '10.0.0.1:9001' }");
  for (const [id, address] of Object.entries(others.peers ?? {}))
    checkOption(`peers.${id}`, () => checkText(address, '10.0.0.1:9001'));
  if (others.join !== undefined && !Array.isArray(others.join))
    throw badOption('join', "must be a list of addresses, such as ['10.0.0.1:9001']");
  if (!Array.isArray(keys) || !keys.every((key) => typeof key === 'string' || ArrayBuffer.isView(key)))
    throw badOption('keys', 'must be a list of strings or byte arrays, such as [key]');
  return {
    ...others,
    keys: options.keys.map((key) => (typeof key === 'string' ? textCodec.encode(key) : key)),
    sync: checkOption('sync', () => createStrategies(sync)),
  };
}

export function badOption(option: string, rule: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', `option ${option}: ${rule}`, { details: { option } });
}

/** Refuses unknown options, and names the right place for a misplaced one. */
function checkNames(where: string, given: object, known: Readonly<Record<string, true>>): void {
  checkOptionsObject(where, given, known);
  for (const name of Object.keys(given).filter((each) => !Object.hasOwn(known, each))) {
    const meant = OTHER_NAMES.get(name) ?? name;
    if (Object.hasOwn(PLUGINS, meant)) throw badOption(name, `pass its factory as plugins.${meant}`);
    if (Object.hasOwn(JOIN_OPTIONS, meant))
      throw badOption(name, `belongs to a group; pass it to node.join as ${meant}`);
  }
  checkOptions(where, given, known);
}

function checkOption<T>(option: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof RangeError ? badOption(option, error.message) : error;
  }
}

function checkText(value: unknown, example: string): string {
  if (typeof value === 'string' && value !== '') return value;
  throw new RangeError(
    `must be a string such as '${example}', but is ${value === '' ? 'empty' : String(value)}`,
  );
}
