import {
  type ChannelKind,
  matchBudget,
  matchesChannel,
  refuseName,
  type SubscriptionKind,
} from '@smalti/node/internal';
import { type Call, OVER_LIMIT_BYTES, type RespCommand, word } from '../context/command.ts';
import { subcommands } from '../execution/subcommands.ts';
import { LOADING_ERROR, submit } from '../execution/writes.ts';
import { errorReply } from '../protocol/error-reply.ts';
import { array, bulk, failure, integer, nil, push } from '../protocol/reply.ts';

const SUBSCRIPTION_KINDS = [
  { kind: 'channel', prefix: '', subject: 'channels' },
  { kind: 'pattern', prefix: 'p', subject: 'the channels that match patterns' },
  { kind: 'shard', prefix: 's', subject: 'sharded channels' },
] as const;

/** A larger `PUBLISH` goes through the log only in a script or transaction. */
const MAX_LOGGED_BYTES = 64 * 1024;

const commonSpec = { keys: [0, 0, 0], group: 'pubsub' } as const;
const subscribeSpec = {
  ...commonSpec,
  flags: ['pubsub', 'noscript', 'loading', 'stale'],
  inTransaction: 'after',
} as const;
const publishSpec = {
  ...commonSpec,
  arity: 3,
  flags: ['pubsub', 'loading', 'stale', 'fast', 'may_replicate'],
  differs: 'See [publish and subscribe](#publish-and-subscribe).',
} as const;

const runPubsubSubcommand = subcommands({
  channels: {
    arity: -2,
    help: '[<pattern>]: Return the channels that have subscribers.',
    run: (call) => listChannels(call, 'channel'),
  },
  numpat: {
    arity: 2,
    help: 'Return the number of patterns that have subscribers.',
    run: ({ connection }) => integer(connection.server.broker.names('pattern').size),
  },
  numsub: {
    arity: -2,
    help: '[<channel> ...]: Return the number of subscribers of each channel, without those of patterns.',
    run: (call) => countSubscribers(call, 'channel'),
  },
  shardchannels: {
    arity: -2,
    help: '[<pattern>]: Like CHANNELS, for sharded channels.',
    run: (call) => listChannels(call, 'shard'),
  },
  shardnumsub: {
    arity: -2,
    help: '[<shardchannel> ...]: Like NUMSUB, for sharded channels.',
    run: (call) => countSubscribers(call, 'shard'),
  },
});

/**
 * The commands of publish and subscribe. Only the messages of scripts and transactions, and those right
 * behind them, go through the log.
 */
export const pubsubCommands: readonly RespCommand[] = [
  ...SUBSCRIPTION_KINDS.flatMap(({ kind, prefix, subject }): RespCommand[] => [
    {
      ...subscribeSpec,
      name: `${prefix}subscribe`,
      arity: -2,
      summary: `Subscribes to ${subject}.`,
      run: (call) =>
        whenCaughtUp(call, () => whenReady(call, () => subscribe(call, kind, `${prefix}subscribe`))),
    },
    {
      ...subscribeSpec,
      name: `${prefix}unsubscribe`,
      arity: -1,
      summary: `Unsubscribes from ${subject}.`,
      run: (call) =>
        afterWrites(call, OVER_LIMIT_BYTES, () => unsubscribe(call, kind, `${prefix}unsubscribe`)),
    },
  ]),
  {
    ...publishSpec,
    name: 'publish',
    summary: 'Sends a message to the subscribers of a channel.',
    run: (call) => publish(call, 'channel'),
  },
  {
    ...publishSpec,
    name: 'spublish',
    summary: 'Sends a message to the subscribers of a sharded channel.',
    run: (call) => publish(call, 'shard'),
  },
  {
    ...commonSpec,
    name: 'pubsub',
    arity: -2,
    flags: ['pubsub', 'noscript', 'loading', 'stale'],
    summary: 'Lists channels, and counts subscribers.',
    differs: 'The reply covers this node and all nodes that are connected to it.',
    inTransaction: 'after',
    hasSubcommands: true,
    run: (call) =>
      call.isDryRun ? runPubsubSubcommand(call) : whenReady(call, () => runPubsubSubcommand(call)),
  },
];

/**
 * Returns the error for a command that a RESP2 connection must not send while it has subscriptions; otherwise
 * null.
 */
export function refuseWhileSubscribed({ connection }: Call, name: string): string | null {
  if (!connection.isSubscriberOnly || /^(?:[ps]?(?:un)?subscribe|ping|quit|reset)$/.test(name)) return null;
  return failure(
    `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
  );
}

/**
 * Runs a command once the connection's earlier writes have settled, so that a subscriber who reads a key
 * finds what the publisher wrote.
 * @param weight the size in bytes that is charged to the request while it waits. `OVER_LIMIT_BYTES` holds
 * later requests back.
 */
function afterWrites(call: Call, weight: number | null, run: () => string | null): null {
  const { batcher, weakReads } = call.connection;
  batcher.flush();
  if (weight !== null && weakReads.hasOpenWrites) call.weigh(weight);
  weakReads.read(() => {
    const reply = run();
    if (reply !== null) call.reply(reply);
  });
  return null;
}

/**
 * Like {@link afterWrites}, and first waits until this node knows whether all members support
 * publish/subscribe.
 */
function whenReady(
  call: Call,
  run: () => string | null,
  weight: number | null = OVER_LIMIT_BYTES,
): string | null {
  const { connection } = call;
  const { broker } = connection.server;
  if (!connection.isServed) return LOADING_ERROR;
  if (broker.isReady) return afterWrites(call, weight, run);
  call.weigh(OVER_LIMIT_BYTES);
  broker.ready().then(
    () => afterWrites(call, null, run),
    (error: unknown) => call.reply(errorReply(error)),
  );
  return null;
}

/**
 * Runs a command once this node has applied the logged messages that were committed before the command
 * arrived. One wait covers all requests that have been received, so that a pipeline waits only once.
 */
function whenCaughtUp(call: Call, run: () => string | null): string | null {
  const { connection } = call;
  const { link, server } = connection;
  // Only an immediate reply makes the request wait for the log.
  if (!connection.isServed) return LOADING_ERROR;
  const isCaughtUp = call.followsEntry === true || connection.caughtUpAtBytes === link.bytesRead;
  if (isCaughtUp) return run();
  connection.caughtUpAtBytes = link.bytesRead;
  const resume = link.pause();
  void server.broker.caughtUp().then(() => {
    const reply = connection.hasEnded ? '' : run();
    if (reply !== null) call.reply(reply);
    resume();
  });
  return null;
}

function subscribe(call: Call, kind: SubscriptionKind, command: string): string | null {
  const { connection } = call;
  // The connection has closed while the command waited.
  if (connection.hasEnded) return '';
  const subscriptions = connection.openSubscriptions();
  let reply = '';
  for (const name of call.words.slice(1)) {
    const refusal = subscriptions.add(kind, name);
    reply += refusal === null ? confirmation(call, command, name, kind) : errorReply(refusal);
    if (refusal !== null) break;
    connection.server.sentinel.subscribed(name, connection.link);
  }
  connection.server.broker.whenSubscribed((error) => {
    if (error === null) return call.reply(reply);
    // The confirmations of later subscribe commands already include these failed subscriptions in their
    // counts, so the client must start again on a new connection.
    subscriptions.clear();
    call.hangUp();
    call.reply(errorReply(error));
  });
  return null;
}

function unsubscribe(call: Call, kind: SubscriptionKind, command: string): string {
  const { subscriptions } = call.connection;
  const names = call.words.length > 1 ? call.words.slice(1) : [...(subscriptions?.names(kind) ?? [])];
  if (names.length === 0) return confirmation(call, command, null, kind);
  let reply = '';
  for (const name of names) {
    subscriptions?.remove(kind, name);
    reply += confirmation(call, command, name, kind);
  }
  return reply;
}

function confirmation(call: Call, command: string, name: string | null, kind: SubscriptionKind): string {
  call.unmute?.();
  const { protocol, subscriptions } = call.connection;
  const count = integer(subscriptions?.count(kind) ?? 0);
  return push([bulk(command), name === null ? nil(protocol) : bulk(name), count], protocol);
}

function publish(call: Call, kind: ChannelKind): string | null {
  const [channel, payload] = [word(call, 1), word(call, 2)];
  const refusal = refuseName(channel);
  if (refusal !== null) return errorReply(refusal);
  if (call.script !== undefined) return integer(call.script.publish({ kind, channel, payload }));
  const { connection } = call;
  const { broker } = connection.server;
  const send = (): string => {
    const count = broker.publish(kind, channel, payload);
    return typeof count === 'number' ? integer(count) : errorReply(count);
  };
  if (call.collect !== undefined || followsLoggedEvents(call, kind)) {
    return submit(call, { op: 'publish', db: 0, kind, channel, payload }, (result, plain) =>
      result.kind === 'error' ? plain(result) : integer(broker.receiversOf(kind, channel)),
    );
  }
  const sendWithBackpressure = (): null => {
    const reply = send();
    broker.whenUncongested(() => call.reply(reply));
    return null;
  };
  const reply = whenReady(call, sendWithBackpressure, null);
  if (connection.published !== 'delayed')
    connection.published =
      connection.weakReads.hasOpenWrites && broker.reachesPeers(kind, channel) ? 'delayed' : 'sent';
  return reply;
}

/**
 * Returns true for a small message to another node that follows a command in flight which may publish or
 * cause a keyspace notification. As a direct message, it would wait for that command's commit, and the next
 * such command would wait for the message's acknowledgement. The log keeps the order without either wait.
 */
function followsLoggedEvents(call: Call, kind: ChannelKind): boolean {
  const { publishingCommands, writingCommands, server } = call.connection;
  if (publishingCommands === 0 && !(writingCommands > 0 && server.broker.notifiesPeers)) return false;
  const [channel, payload] = [word(call, 1), word(call, 2)];
  const isSmall = channel.length + payload.length <= Math.min(MAX_LOGGED_BYTES, server.maxCommandBytes / 2);
  return isSmall && server.broker.reachesPeers(kind, channel);
}

function listChannels(call: Call, kind: ChannelKind): string {
  const [, subcommand, pattern, ...more] = call.words;
  if (more.length > 0)
    return failure(
      `ERR unknown subcommand or wrong number of arguments for '${subcommand}'. Try PUBSUB HELP.`,
    );
  const names = [...call.connection.server.broker.names(kind)];
  const budget = matchBudget();
  const found = pattern === undefined ? names : names.filter((name) => matchesChannel(pattern, name, budget));
  if (budget.steps < 0)
    return failure('ERR matching the channels takes too long: use a simpler pattern, or none');
  return array(found.map(bulk));
}

function countSubscribers({ words, connection }: Call, kind: ChannelKind): string {
  const { broker } = connection.server;
  return array(words.slice(2).flatMap((name) => [bulk(name), integer(broker.subscribersOf(kind, name))]));
}
