import type { ClientSessionId } from '@smalti/core-internal';
import { type Call, type RespCommand, word } from '../context/command.ts';
import { findRefusal } from '../execution/refusals.ts';
import { LOADING_ERROR } from '../execution/writes.ts';
import { errorReply } from '../protocol/error-reply.ts';
import { bulk, failure } from '../protocol/reply.ts';

const keylessSpec = { keys: [0, 0, 0], group: 'smalti', inTransaction: 'never' } as const;
/** The prefix of errors for a command that did not run and whose sequence number is still unused. */
const NOEXEC = 'NOEXEC';
const NOT_A_NUMBER = failure(`${NOEXEC} number and read must be integers from 0 to 2^53 - 1`);
const NOT_A_WRITE_ERROR = failure(
  `${NOEXEC} only a write command can have a sequence number: send this command on its own`,
);

/** Commands for exactly-once writes, which a client can resend over another connection. */
export function sessionCommands(table: () => ReadonlyMap<string, RespCommand>): readonly RespCommand[] {
  return [
    {
      ...keylessSpec,
      name: 'smalti.session',
      arity: 1,
      flags: ['write', 'fast'],
      summary: 'Opens a client session, and returns its name.',
      run: runOpenSession,
    },
    {
      ...keylessSpec,
      name: 'smalti.exec',
      arity: -5,
      flags: ['write', 'denyoom'],
      summary: 'Runs a write command exactly once, identified by a client session and a sequence number.',
      run: (call) => execute(call, table()),
    },
  ];
}

function runOpenSession(call: Call): string | null {
  const { group } = call.connection.service;
  if (group === null) return LOADING_ERROR;
  group.openSession().then(
    (session) => call.reply(bulk(session)),
    (error: unknown) => call.reply(errorReply(error)),
  );
  return null;
}

/** `SMALTI.EXEC session number read command [argument …]`. */
function execute(call: Call, table: ReadonlyMap<string, RespCommand>): string | null {
  const [, session = '', number = '', read = '', ...words] = call.words;
  const [sequence, through] = [parseNumber(number), parseNumber(read)];
  if (sequence === null || through === null) return NOT_A_NUMBER;
  const inner: Call = {
    words,
    connection: call.connection,
    weigh: (bytes) => call.weigh(bytes),
    hold: (stop) => call.hold(stop),
    reply: (text) => call.reply(text),
    hangUp: () => call.hangUp(),
    number: { as: { session: session as ClientSessionId, sequence }, through },
  };
  const name = word(inner, 0).toLowerCase();
  const command = table.get(name);
  if (command === undefined || !command.flags.includes('write') || name.startsWith('smalti.'))
    return NOT_A_WRITE_ERROR;
  const reply = findRefusal(inner, command) ?? command.run(inner);
  // An immediate error means that the command was invalid, and was not sent to the group.
  return reply?.startsWith('-ERR') ? `-${NOEXEC} ${reply.slice(1)}` : reply;
}

function parseNumber(text: string): number | null {
  const number = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  return Number.isSafeInteger(number) ? number : null;
}
