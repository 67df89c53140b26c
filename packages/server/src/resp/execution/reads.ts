import { invariant } from '@smalti/core';
import type { KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import { type KvPage, type KvStream, READ_BARRIER } from '@smalti/keyspace/internal';
import type { Call, Render } from '../context/command.ts';
import { errorReply } from '../protocol/error-reply.ts';
import type { Protocol, Reply, StreamedReply } from '../protocol/reply.ts';
import { ARRAY, itemsOf, NO_HEAD, nameOrNil, type Shape } from '../protocol/shapes.ts';
import { withinTurn } from './time-slices.ts';
import { defaultRenderer, inSelectedDb, LOADING_ERROR, shapeRenderer } from './writes.ts';

/** The size of the pieces of a streamed reply. A longer value is cut into pieces of this size. */
const PIECE_BYTES = 256 * 1024;

/**
 * Answers a query whose cost is bounded. `render` is called while the state machine is still at the log
 * position of the result.
 */
export function ask(call: Call, given: KvQuery, render?: Render): null | string {
  const query = inSelectedDb(call, given);
  if (call.collect !== undefined && query.op !== 'scan') {
    call.collect(query, render ?? ((result, plain) => plain(result)));
    return null;
  }
  return runQuery(call, query, (result) => {
    if (render !== undefined) return render(result, defaultRenderer(call));
    if (result.kind !== 'value' || (result.value?.length ?? 0) <= PIECE_BYTES)
      return defaultRenderer(call)(result);
    return { pieces: bulkPieces(result.value ?? ''), memory: 0, release: () => {} };
  });
}

/** Answers two queries whose costs are bounded, at one log position and with one reply. */
export function askBoth(
  call: Call,
  first: Exclude<KvQuery, { op: 'scan' }>,
  second: Exclude<KvQuery, { op: 'scan' }>,
  render: (first: KvResult, second: KvResult, plain: Parameters<Render>[1]) => string,
): null | string {
  const query = inSelectedDb(call, first);
  if (call.collect === undefined) {
    const { service } = call.connection;
    return ask(call, second, (result, plain) => render(service.machine.query(query), result, plain));
  }
  call.collect(query, (result, plain) => plain(result));
  call.collect(inSelectedDb(call, second), (result, plain, previous) => {
    invariant(previous !== undefined, 'each step must have a result');
    return render(previous, result, plain);
  });
  return null;
}

/**
 * Answers a query whose result is a list of any length. A long reply is streamed, except in a transaction.
 */
export function askList(
  call: Call,
  given: Exclude<KvQuery, { op: 'scan' }>,
  shape: Shape = ARRAY,
): null | string {
  const query = inSelectedDb(call, given);
  if (call.collect !== undefined) {
    call.collect(query, shapeRenderer(call, shape));
    return null;
  }
  const { protocol } = call.connection;
  return readMachine(call, (machine) => listReply(call, machine, query, shape, protocol));
}

/** Returns the reply to a query on the state machine's current state. */
export function listReply(
  call: Call,
  machine: KvMachine,
  query: KvQuery,
  shape: Shape,
  protocol = call.connection.protocol,
): Reply {
  return withinTurn((overBudget) => {
    const found = machine.read(query, overBudget || call.backlogged);
    if (found.kind === 'stream') return streamedList(found, shape, protocol);
    return shapeRenderer(call, shape, protocol)(found, defaultRenderer(call)) ?? '';
  });
}

/**
 * Calls `read` while the state machine is at the log position of the read, with the database that was
 * selected when the request started. `read` returns the reply, or null if it gives the reply later.
 */
export function readMachine(
  call: Call,
  read: (machine: KvMachine, db: number) => Reply | null,
): null | string {
  const { db } = call.connection;
  return runQuery(call, READ_BARRIER, () => read(call.connection.service.machine, db));
}

/**
 * Runs the query so that it sees all writes that were acknowledged anywhere. After `READONLY`, it is only
 * certain to see the connection's own writes.
 */
function runQuery(call: Call, query: KvQuery, render: (result: KvResult) => Reply | null): null | string {
  const { connection } = call;
  if (call.script !== undefined) {
    const reply = render(call.script.machine.query(query));
    if (reply !== null) call.reply(reply);
    return null;
  }
  const { handle } = connection;
  if (handle === null) return LOADING_ERROR;
  if (!connection.readonly) {
    handle.ask(query, (error, found) => {
      const reply = found === null ? errorReply(error) : render(found.result);
      if (reply !== null) call.reply(reply);
    });
    return null;
  }
  connection.weakReads.read(() => {
    // Render the reply now, because the handle answers only after later writes in the pipeline have been
    // applied. The handle's query only checks that this node may answer.
    const reply = render(connection.service.machine.query(query));
    handle.query(READ_BARRIER, 'weak').then(
      () => {
        if (reply !== null) call.reply(reply);
      },
      (error: unknown) => {
        if (typeof reply === 'object') reply?.release();
        call.reply(errorReply(error));
      },
    );
  });
  return null;
}

/** Returns a reply that encodes the stream as fast as the socket accepts data. The reply owns the stream. */
export function streamedList(stream: KvStream, shape: Shape, protocol: Protocol): StreamedReply {
  return {
    pieces:
      shape.head === NO_HEAD
        ? itemPieces(stream.pages(), shape, protocol)
        : listPieces(stream, shape, protocol),
    memory: stream.memory,
    source: stream.source,
    release: () => stream.release(),
  };
}

/**
 * The header needs the number of items. Counting them takes a separate pass, unless the list ends within the
 * first piece.
 */
function* listPieces(stream: KvStream, shape: Shape, protocol: Protocol): Generator<string, undefined> {
  const body = itemPieces(stream.pages(), shape, protocol);
  let first = '';
  let length: number | null = null;
  while (shape.item !== undefined && length === null && first.length < PIECE_BYTES) {
    const next = body.next();
    if (next.done === true) length = next.value;
    else first += next.value;
    yield '';
  }
  const ended = length !== null || shape.item === undefined;
  for (const counting = stream.count(); length === null; yield '') length = counting.next().value ?? null;
  yield shape.head(length, protocol) + first;
  if (!ended) yield* body;
}

/** Yields at least one piece for each page, and returns the number of items. */
function* itemPieces(pages: Iterable<KvPage>, shape: Shape, protocol: Protocol): Generator<string, number> {
  let index = 0;
  for (const page of pages) {
    let text = '';
    for (const item of itemsOf(page)) {
      if (typeof item === 'string' && item.length > PIECE_BYTES && shape.item === nameOrNil) {
        yield text;
        text = '';
        yield* bulkPieces(item);
      } else {
        text += shape.item?.(item, protocol, index) ?? '';
      }
      index++;
    }
    yield text;
  }
  return index;
}

/** Yields a bulk string in slices, which share their bytes with the value. */
function* bulkPieces(value: string): Generator<string, undefined> {
  yield `$${value.length}\r\n`;
  for (let at = 0; at < value.length; at += PIECE_BYTES) yield value.slice(at, at + PIECE_BYTES);
  yield '\r\n';
}
