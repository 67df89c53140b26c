import type { KvCondition, KvResult } from '@smalti/keyspace';
import { type KeyWatch, READ_BARRIER, TOO_MUCH_WORK } from '@smalti/keyspace/internal';
import { type Call, OVER_LIMIT_BYTES, type RespCommand } from '../context/command.ts';
import { prepareQueued, refuseQueueing } from '../execution/queued-commands.ts';
import { readMachine } from '../execution/reads.ts';
import { afterReadBarrier, LOADING_ERROR, submit } from '../execution/writes.ts';
import { errorReply } from '../protocol/error-reply.ts';
import { failure, nullArray, OK, simple } from '../protocol/reply.ts';

const QUEUED = simple('QUEUED');
const EXECABORT_REPLY = failure('EXECABORT Transaction discarded because of previous errors.');

/**
 * A transaction is refused at this share of `maxClientBytes`, because its connection would be closed at the
 * whole.
 */
const CLIENT_MEMORY_SHARE = 3 / 4;

const commonSpec = { keys: [0, 0, 0], group: 'transactions', inTransaction: 'now' } as const;
const flags = ['noscript', 'loading', 'stale', 'fast'];

/** The transaction commands. A transaction is one command of the state machine. */
export const transactionCommands = (table: () => ReadonlyMap<string, RespCommand>): RespCommand[] => [
  {
    ...commonSpec,
    name: 'multi',
    arity: 1,
    flags,
    summary: 'Begins a transaction: commands up to EXEC are queued.',
    differs:
      'If `MULTI` is refused, the connection is closed, so that the commands that follow do not run outside a transaction.',
    run({ connection }) {
      if (connection.transaction.open) return failure('ERR MULTI calls can not be nested');
      // A request waits for the group by running again, which `EXEC` could not do without its queue.
      if (!connection.isServed) return LOADING_ERROR;
      connection.transaction.begin();
      return OK;
    },
  },
  {
    ...commonSpec,
    name: 'exec',
    arity: 1,
    flags: ['noscript', 'loading', 'stale'],
    summary: 'Runs all queued commands atomically.',
    run: (call) => execute(call, table()),
  },
  {
    ...commonSpec,
    name: 'discard',
    arity: 1,
    flags,
    summary: 'Discards the queued commands, and unwatches all keys.',
    run({ connection }) {
      if (!connection.transaction.open) return failure('ERR DISCARD without MULTI');
      connection.endTransaction();
      return OK;
    },
  },
  {
    ...commonSpec,
    name: 'watch',
    arity: -2,
    flags,
    keys: [1, -1, 1],
    summary: 'Makes the next transaction conditional on the keys staying unchanged.',
    differs: 'See [transactions](#transactions-and-watch). If `WATCH` is refused, the connection is closed.',
    run: watch,
  },
  {
    ...commonSpec,
    name: 'unwatch',
    arity: 1,
    flags,
    inTransaction: 'queued',
    summary: 'Unwatches all keys.',
    run({ connection }) {
      connection.endTransaction();
      return OK;
    },
  },
];

/** Queues a command for `EXEC`. As in Redis, invalid arguments are reported only by `EXEC`. */
export function queueCommand(call: Call, command: RespCommand): string {
  const { transaction, server } = call.connection;
  const refusal = refuseQueueing(call, command);
  if (refusal !== null) return abortTransaction(call, command.name, refusal);
  if (!transaction.add(command.name, call.words))
    return failure(
      `ERR the transaction exceeds ${server.maxTransactionBytes} bytes, a limit that follows from maxCommandBytes: split it`,
    );
  if (transaction.held <= server.maxClientBytes * CLIENT_MEMORY_SHARE) return QUEUED;
  const problem = `ERR the transaction needs most of maxClientBytes (${server.maxClientBytes}): split it`;
  return abortTransaction(call, command.name, failure(problem));
}

/** Aborts the open transaction because of an invalid command, and returns that command's reply. */
export function abortTransaction({ connection }: Call, name: string, problem: string): string {
  connection.transaction.abort();
  if (name !== 'exec') return problem;
  connection.endTransaction();
  return problem.replace(/^-ERR /, '-EXECABORT Transaction discarded because of: ');
}

/** Later requests wait until the keys are watched, so that they cannot read an older state than the watch. */
function watch(call: Call): string | null {
  const { transaction, server } = call.connection;
  if (transaction.open) return failure('ERR WATCH inside MULTI is not allowed');
  call.weigh(OVER_LIMIT_BYTES);
  const keys = call.words.slice(1);
  return readMachine(call, (machine, db) => {
    if (transaction.watch(machine, keys, db)) return OK;
    return failure(
      `ERR the watched keys exceed maxCommandBytes (${server.maxCommandBytes}): watch fewer keys, or a version key that changes with them`,
    );
  });
}

function execute(call: Call, table: ReadonlyMap<string, RespCommand>): string | null {
  const { connection } = call;
  const { transaction } = connection;
  const { open, isAborted: spoiled, bytes, commands } = transaction;
  if (!open) return failure('ERR EXEC without MULTI');
  const watched = spoiled ? null : transaction.takeWatch();
  connection.endTransaction();
  if (spoiled) return EXECABORT_REPLY;
  const { gateway } = connection.server;
  // The gateway would refuse the steps anyway, and building them could fill a small heap.
  if (commands.length > gateway.maxElements) {
    watched?.release();
    gateway.count({ refused: 'work' });
    return failure(`EXECABORT Transaction discarded because of: ${TOO_MUCH_WORK.message}`);
  }
  const { steps, holdsBack, finish } = prepareQueued(call, commands, table);
  if (steps.length === 0 && watched === null) {
    if (holdsBack) call.weigh(OVER_LIMIT_BYTES);
    return finish([]);
  }
  const send = (conditions: readonly KvCondition[]): string | null => {
    call.weigh(holdsBack ? OVER_LIMIT_BYTES : bytes);
    return submit(call, { op: 'transaction', conditions, steps }, (result, plain) => {
      if (result.kind === 'results') return finish(result.results);
      return result.kind === 'value' ? nullArray(connection.protocol) : plain(result);
    });
  };
  // A large transaction waits for the connection's earlier commands, because together they could exceed its
  // handle's limit.
  const sendInTurn = (conditions: readonly KvCondition[]): string | null =>
    bytes > connection.server.maxCommandBytes
      ? afterReadBarrier(call, () => send(conditions))
      : send(conditions);
  if (watched === null) return sendInTurn([]);
  const { changed, guards } = watched;
  if (!changed && guards.length > 0 && connection.isServed) {
    sendUnlessChanged(call, watched, send);
    return null;
  }
  watched.release();
  return changed ? nullArray(connection.protocol) : sendInTurn(watched.conditions);
}

/**
 * Sets guards (replicated change detectors) on the watched strings and absent keys. Then sends the
 * transaction, unless this node has seen a write to one of those keys. If the group refuses guards, as when
 * it is out of memory, a read barrier is used instead, and the transaction compares values. This fallback
 * misses only a change that is made and undone between the barrier and the transaction.
 */
function sendUnlessChanged(
  call: Call,
  watched: KeyWatch,
  send: (conditions: readonly KvCondition[]) => string | null,
): void {
  const { connection } = call;
  // Later requests must not overtake the transaction.
  call.weigh(OVER_LIMIT_BYTES);
  const letGo = connection.retainHandle();
  const finish = (reply: string | null): null => {
    watched.release();
    letGo();
    if (reply !== null) call.reply(reply);
    return null;
  };
  const decide = (conditions: readonly KvCondition[]): null =>
    finish(watched.changed ? nullArray(connection.protocol) : send(conditions));
  const withoutGuards = (): void => {
    connection.handle?.ask(READ_BARRIER, (error, found) =>
      found === null ? finish(errorReply(error)) : decide(watched.conditions),
    );
  };
  const guarding: Call = {
    words: call.words,
    connection,
    weigh() {},
    hold() {},
    hangUp() {},
    reply: withoutGuards,
  };
  const { guards } = watched;
  const sendGuard = (results: readonly KvResult[]): null => {
    const guard = guards[results.length];
    if (guard === undefined) return decide(watched.guardedConditions(results));
    if (submit(guarding, guard, (result) => sendGuard([...results, result])) !== null) withoutGuards();
    return null;
  };
  sendGuard([]);
}
