import { performance } from '@smalti/platform-node/internal';
import { type Arguments, reject, SYNTAX_ERROR, toInteger, withArgs } from '../arguments/arguments.ts';
import { type Call, type RespCommand, word } from '../context/command.ts';
import type { ConnectionState } from '../context/connection-state.ts';
import { type Subcommand, subcommands } from '../execution/subcommands.ts';
import { bulk, failure, integer, nil, OK, verbatim } from '../protocol/reply.ts';

/** The only user. */
export const DEFAULT_USER = 'default';
export const BAD_NAME = 'ERR Client names cannot contain spaces, newlines or special characters.';

const CLIENT_TYPES = ['normal', 'pubsub', 'master', 'replica', 'slave'];
const UNBLOCKED = failure('UNBLOCKED client unblocked via CLIENT UNBLOCK');

type Filter = (client: ConnectionState) => boolean;

/** Eviction does not exist here, so the flags that exempt a client from eviction have no effect. */
const noEvictionSubcommand = {
  arity: 3,
  help: '(ON|OFF): Has no effect, because nothing is evicted.',
  run: (call: Call) => (/^(?:on|off)$/i.test(word(call, 2)) ? OK : SYNTAX_ERROR),
};

/**
 * `CLIENT REPLY`. The reply queue drops the replies. Published messages and the confirmations of
 * subscriptions are always sent.
 */
const replySubcommand: Subcommand = {
  arity: 3,
  help: '(ON|OFF|SKIP): Send replies, send none, or omit the reply to the next command.',
  run(call) {
    const { connection } = call;
    const mode = word(call, 2).toLowerCase();
    if (connection.transaction.open) return failure('ERR CLIENT REPLY is not allowed inside a transaction');
    if (mode !== 'on' && mode !== 'off' && mode !== 'skip') return SYNTAX_ERROR;
    if (mode !== 'skip' || connection.replyMode !== 'off') connection.replyMode = mode;
    if (mode !== 'on') return '';
    call.unmute?.();
    return OK;
  },
};

export const clientCommand: RespCommand = {
  name: 'client',
  arity: -2,
  flags: ['noscript', 'loading', 'stale'],
  keys: [0, 0, 0],
  group: 'connection',
  summary: "Names the connection, or lists, unblocks and closes this node's connections.",
  differs:
    'Supports `SETNAME`, `GETNAME`, `ID`, `SETINFO`, `INFO`, `LIST`, `KILL`, `UNBLOCK`, `NO-EVICT` and `NO-TOUCH`. ' +
    '`REPLY` is supported outside `MULTI`. If `CLIENT REPLY` is refused, the connection is closed.',
  inTransaction: 'after',
  hasSubcommands: true,
  run: subcommands({
    setname: { arity: 3, help: '<name>: Name this connection.', run: setName },
    getname: {
      arity: 2,
      help: 'Return the name of this connection.',
      run: ({ connection: { name, protocol } }) => (name === '' ? nil(protocol) : bulk(name)),
    },
    id: { arity: 2, help: 'Return the ID of this connection.', run: (call) => integer(call.connection.id) },
    setinfo: { arity: 4, help: '(LIB-NAME|LIB-VER) <value>: Describe the client library.', run: setInfo },
    info: {
      arity: 2,
      help: 'Describe this connection.',
      run: ({ connection }) => verbatim(describeClient(connection), connection.protocol),
    },
    list: {
      arity: -2,
      help: "[TYPE <type> | ID <id> ...]: Describe this node's connections.",
      run: withArgs(listClients),
    },
    kill: {
      arity: -3,
      help: '<ip:port> | (ID|ADDR|LADDR|TYPE|USER|SKIPME) <value> ...: Close the matching connections of this node.',
      run: withArgs(killClients),
    },
    unblock: {
      arity: -3,
      help: '<id> [TIMEOUT|ERROR]: End the blocking command of a connection.',
      run: withArgs(unblock),
    },
    reply: replySubcommand,
    'no-evict': noEvictionSubcommand,
    'no-touch': noEvictionSubcommand,
  }),
};

export function isValidName(text: string): boolean {
  return /^[!-~]*$/.test(text) && text.length <= 1_024;
}

function setName(call: Call): string {
  if (!isValidName(word(call, 2))) return failure(BAD_NAME);
  call.connection.name = word(call, 2);
  return OK;
}

function setInfo(call: Call): string {
  const [name, value] = [word(call, 2).toLowerCase(), word(call, 3)];
  if (name !== 'lib-name' && name !== 'lib-ver')
    return failure(`ERR Unrecognized option '${word(call, 2).slice(0, 128)}'`);
  if (!isValidName(value))
    return failure(`ERR ${name} cannot contain spaces, newlines or special characters.`);
  call.connection[name === 'lib-name' ? 'libraryName' : 'libraryVersion'] = value;
  return OK;
}

/**
 * Returns a line of `CLIENT LIST`. Clients parse it strictly, so the fields about Redis's own buffers are
 * included, with the value 0.
 */
function describeClient(client: ConnectionState): string {
  const { link, transaction, subscriptions } = client;
  const secondsSince = (time: number): number => Math.floor((performance.now() - time) / 1_000);
  const fields = {
    id: client.id,
    addr: client.address,
    laddr: link.localAddress,
    fd: -1,
    name: client.name,
    age: secondsSince(client.connectedAt),
    idle: secondsSince(client.activeAt),
    flags: formatFlags(client),
    db: client.db,
    sub: subscriptions?.names('channel').size ?? 0,
    psub: subscriptions?.names('pattern').size ?? 0,
    ssub: subscriptions?.names('shard').size ?? 0,
    multi: transaction.open ? transaction.commands.length : -1,
    qbuf: link.inputBytes,
    'qbuf-free': 0,
    'argv-mem': 0,
    'multi-mem': transaction.held,
    rbs: 0,
    rbp: 0,
    obl: 0,
    oll: 0,
    omem: link.outputBytes,
    'tot-mem': link.held,
    events: 'r',
    cmd: client.lastCommand,
    user: DEFAULT_USER,
    redir: -1,
    resp: client.protocol,
    'lib-name': client.libraryName,
    'lib-ver': client.libraryVersion,
  };
  const pairs = Object.entries(fields).map(([name, value]) => `${name}=${value}`);
  return `${pairs.join(' ')}\n`;
}

function formatFlags(client: ConnectionState): string {
  const flags = {
    O: client.server.monitors.has(client),
    P: client.isSubscribed,
    x: client.transaction.open,
    b: client.link.blocked,
    r: client.readonly,
  };
  const set = Object.entries(flags).map(([flag, isSet]) => (isSet ? flag : ''));
  return set.join('') || 'N';
}

function typeFilter(given: string): Filter {
  const type = given.toLowerCase();
  if (!CLIENT_TYPES.includes(type)) reject(`ERR Unknown client type '${given.slice(0, 128)}'`);
  return ({ isSubscribed }) => type === (isSubscribed ? 'pubsub' : 'normal');
}

function listClients({ connection }: Call, args: Arguments): string {
  const { clients } = connection.server;
  args.next();
  let found = [...clients.values()];
  if (args.left === 2 && args.option('type')) found = found.filter(typeFilter(args.next()));
  else if (args.option('id', 1))
    found = args.rest().flatMap((id) => clients.get(Number(toInteger(id, 'ERR Invalid client ID'))) ?? []);
  else if (args.left > 0) reject();
  return verbatim(found.map(describeClient).join(''), connection.protocol);
}

function killClients(call: Call, args: Arguments): string {
  const { connection } = call;
  args.next();
  // The old form, `CLIENT KILL address`, replies differently, and can close the caller's own connection.
  const onlyAddress = args.left === 1 ? args.next() : null;
  const filters: Filter[] = onlyAddress === null ? [] : [({ address }) => address === onlyAddress];
  let skipsCaller = onlyAddress === null;
  while (args.left > 0) {
    const [name, value] = [args.next().toLowerCase(), args.next()];
    if (name !== 'skipme') filters.push(killFilter(name, value));
    else if (/^(?:yes|no)$/i.test(value)) skipsCaller = value.toLowerCase() === 'yes';
    else reject();
  }
  if (skipsCaller) filters.push((client) => client !== connection);
  const found = [...connection.server.clients.values()].filter((client) =>
    filters.every((fits) => fits(client)),
  );
  for (const client of found) client.link.kill(client === connection);
  if (onlyAddress === null) return integer(found.length);
  return found.length > 0 ? OK : failure('ERR No such client');
}

function killFilter(name: string, value: string): Filter {
  switch (name) {
    case 'id': {
      const problem = 'ERR client-id should be greater than 0';
      const id = Number(toInteger(value, problem));
      return id > 0 ? (client) => client.id === id : reject(problem);
    }
    case 'addr':
      return ({ address }) => address === value;
    case 'laddr':
      return ({ link }) => link.localAddress === value;
    case 'type':
      return typeFilter(value);
    case 'user':
      return value === DEFAULT_USER ? () => true : reject(`ERR No such user '${value.slice(0, 128)}'`);
    default:
      return reject();
  }
}

function unblock({ connection, words }: Call, args: Arguments): string {
  const [, id = '', reason = 'timeout', ...more] = args.rest();
  if (more.length > 0)
    reject(`ERR unknown subcommand or wrong number of arguments for '${words[1]}'. Try CLIENT HELP.`);
  if (!/^(?:timeout|error)$/i.test(reason)) reject('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR');
  const link = connection.server.clients.get(Number(toInteger(id)))?.link;
  if (link?.blocked !== true) return integer(0);
  link.unblock(reason.toLowerCase() === 'error' ? UNBLOCKED : null);
  return integer(1);
}
