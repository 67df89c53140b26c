import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { type Call, type RespCommand, word, wrongArity } from '../context/command.ts';
import { REDIS_VERSION } from '../execution/info-text.ts';
import { array, bulk, failure, integer, map, OK, type Protocol, simple } from '../protocol/reply.ts';
import { BAD_NAME, DEFAULT_USER, isValidName } from './client.ts';

const NO_PASSWORD_ERROR =
  'ERR AUTH <password> called without any password configured for the default user. ' +
  'Are you sure your configuration is correct?';

const WRONG_PASSWORD = failure('WRONGPASS invalid username-password pair or user is disabled.');
const HELLO_NEEDS_AUTH = failure(
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> ' +
    'option can be used to authenticate the client and select the RESP protocol version at the same time',
);

const keylessSpec = { keys: [0, 0, 0], group: 'connection' } as const;

/** Commands about the connection itself. */
export const connectionCommands: readonly RespCommand[] = [
  {
    ...keylessSpec,
    name: 'ping',
    arity: -1,
    flags: ['fast'],
    summary: 'Returns PONG, or the message.',
    run(call) {
      if (call.words.length > 2) return failure(wrongArity('ping'));
      if (call.connection.isSubscriberOnly) return array([bulk('pong'), bulk(word(call, 1))]);
      return call.words.length === 2 ? bulk(word(call, 1)) : simple('PONG');
    },
  },
  {
    ...keylessSpec,
    name: 'echo',
    arity: 2,
    flags: ['fast'],
    summary: 'Returns the message.',
    run: (call) => bulk(word(call, 1)),
  },
  {
    ...keylessSpec,
    name: 'hello',
    arity: -1,
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth'],
    summary: 'Selects the protocol version.',
    inTransaction: 'twice',
    run: hello,
  },
  {
    ...keylessSpec,
    name: 'auth',
    arity: -2,
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth'],
    summary: 'Authenticates the connection.',
    differs: 'There is one user, `default`.',
    run(call) {
      if (call.words.length > 3) return SYNTAX_ERROR;
      const isNamed = call.words.length === 3;
      if (!isNamed && !call.connection.server.access.needsPassword) return failure(NO_PASSWORD_ERROR);
      const user = isNamed ? word(call, 1) : DEFAULT_USER;
      return authenticateOrRefuse(call, user, call.words.at(-1) ?? '') ?? OK;
    },
  },
  {
    ...keylessSpec,
    name: 'readonly',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    summary: "Allows stale reads from this node's local state on this connection.",
    inTransaction: 'after',
    run: (call) => setReadonly(call, true),
  },
  {
    ...keylessSpec,
    name: 'readwrite',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    summary: 'Makes the reads of this connection linearizable again.',
    inTransaction: 'after',
    run: (call) => setReadonly(call, false),
  },
  {
    ...keylessSpec,
    name: 'quit',
    arity: -1,
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth'],
    summary: 'Closes the connection.',
    inTransaction: 'now',
    run(call) {
      call.hangUp();
      return OK;
    },
  },
  {
    ...keylessSpec,
    name: 'reset',
    arity: 1,
    flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth'],
    summary: 'Resets the connection to its initial state.',
    inTransaction: 'now',
    run(call) {
      const { connection } = call;
      if (connection.replyMode === 'off') call.unmute?.();
      connection.reset();
      return simple('RESET');
    },
  },
];

/** Returns true if the request can change the connection's protocol version. */
export function changesProtocol({ words, connection: { transaction, protocol } }: Call): boolean {
  const name = words[0]?.toLowerCase();
  if (name === 'reset') return protocol === 3;
  if (!transaction.open) return name === 'hello';
  return name === 'exec' && transaction.commands.some((queued) => queued.name === 'hello');
}

function setReadonly({ connection }: Call, on: boolean): string {
  connection.readonly = on;
  return OK;
}

/**
 * Authenticates the client, or returns an error reply. A failed attempt does not log out an authenticated
 * client.
 *
 * As in Redis, any password is accepted if none is required, so clients can be configured before the nodes.
 */
function authenticateOrRefuse({ connection }: Call, user: string, password: string): string | null {
  const { access } = connection.server;
  // The password is always compared first, so that the timing reveals nothing.
  const isRight = access.isPassword(password) || !access.needsPassword;
  if (!isRight || user !== DEFAULT_USER) return WRONG_PASSWORD;
  connection.authenticated = true;
  return null;
}

function hello(call: Call): string {
  const { words, connection } = call;
  let protocol: Protocol = connection.protocol;
  let name: string | null = null;
  let login: readonly [string, string] | null = null;
  if (words.length > 1) {
    const text = word(call, 1);
    if (!/^-?\d{1,15}$/.test(text)) {
      return failure('ERR Protocol version is not an integer or out of range');
    }
    if (text !== '2' && text !== '3') return failure('NOPROTO unsupported protocol version');
    protocol = text === '2' ? 2 : 3;
  }
  for (let at = 2; at < words.length;) {
    const option = word(call, at).toLowerCase();
    const left = words.length - at - 1;
    if (option === 'auth' && left >= 2) {
      login = [word(call, at + 1), word(call, at + 2)];
      at += 3;
      continue;
    }
    if (option !== 'setname' || left < 1) {
      return failure(`ERR Syntax error in HELLO option '${word(call, at).slice(0, 128)}'`);
    }
    name = word(call, at + 1);
    if (!isValidName(name)) return failure(BAD_NAME);
    at += 2;
  }
  const refusal = login === null ? null : authenticateOrRefuse(call, ...login);
  if (refusal !== null) return refusal;
  if (!connection.authenticated) return HELLO_NEEDS_AUTH;
  connection.protocol = protocol;
  if (name !== null) connection.name = name;
  return map(
    [
      [bulk('server'), bulk('redis')],
      [bulk('version'), bulk(REDIS_VERSION)],
      [bulk('proto'), integer(protocol)],
      [bulk('id'), integer(connection.id)],
      [bulk('mode'), bulk('standalone')],
      [bulk('role'), bulk('master')],
      [bulk('modules'), array([])],
    ],
    protocol,
  );
}
