import type { RespCommand } from '../context/command.ts';
import type { ConnectionState } from '../context/connection-state.ts';
import type { SentinelNode, Topology } from '../context/sentinel-topology.ts';
import { type Subcommand, subcommands } from '../execution/subcommands.ts';
import { errorReply } from '../protocol/error-reply.ts';
import { array, bulk, failure, map, type Protocol, simple } from '../protocol/reply.ts';

const MAX_NAME_LENGTH = 256;
const NO_QUORUM =
  'NOQUORUM this node cannot reach a majority of the voters, or knows no node that can serve: ask another node';
/** Predis asks the next Sentinel only after an error with this code. */
const UNKNOWN_MASTER = failure(`IDONTKNOW ${NO_QUORUM}`);
/**
 * The commands that StackExchange.Redis sends to a Sentinel. A connection for data starts with others, such
 * as `CLIENT` and `CONFIG`.
 */
const SENTINEL_COMMANDS = /^(?:auth|hello|ping|info|role|sentinel|p?(?:un)?subscribe)$/;

/** `names` holds the name in the request, or else all names of the master. */
type Render = (topology: Topology, names: readonly string[], connection: ConnectionState) => string;

/** Every node is also a Sentinel, on the same port. */
export const sentinelCommand: RespCommand = {
  name: 'sentinel',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  keys: [0, 0, 0],
  group: 'server',
  summary: 'Directs a client to a working node.',
  differs:
    'See [failover](../guides/redis.md#failover-with-sentinel-clients). `SLAVES` lists no node, and `REPLICAS` lists the nodes other than the master. Events are published for the configured master names, and for the last 32 names that clients have asked for. `INFO` reports the mode `sentinel` to a connection that has sent `SENTINEL`. That holds only while the connection has sent no other commands than `AUTH`, `HELLO`, `PING`, `INFO`, `ROLE` and subscriptions.',
  inTransaction: 'after',
  hasSubcommands: true,
  run: subcommands({
    'get-master-addr-by-name': topologySubcommand(
      '<name>: Return the host and port of the master.',
      ({ master }, [name = ''], connection) => {
        connection.server.sentinel.directed(connection, name, master);
        return array([bulk(master.host), bulk(String(master.port))]);
      },
    ),
    master: topologySubcommand('<name>: Describe the master.', (topology, [name = ''], { protocol }) =>
      describeMaster(topology, name, protocol),
    ),
    masters: topologySubcommand(
      'Describe the master under each of its names.',
      (topology, names, { protocol }) => array(names.map((name) => describeMaster(topology, name, protocol))),
      // After an error, redis-py would not ask the next Sentinel.
      { arity: 2, withoutQuorum: array([]) },
    ),
    replicas: topologySubcommand(
      '<name>: Describe the nodes other than the master.',
      (topology, _, { protocol }) => describeOthers(topology.replicas, topology.master, 'slave', protocol),
    ),
    // By default, Predis reads from a node of this list, and fails unless that node's role is `slave`.
    slaves: topologySubcommand('<name>: Return an empty list, because no node has the role slave.', () =>
      array([]),
    ),
    sentinels: topologySubcommand('<name>: Describe the other nodes.', (topology, _, { protocol }) =>
      describeOthers(
        topology.sentinels.filter(({ id }) => id !== topology.self.id),
        topology.master,
        'sentinel',
        protocol,
      ),
    ),
    ckquorum: topologySubcommand(
      '<name>: Check that a majority of the voters is reachable.',
      ({ sentinels }) =>
        simple(`OK ${sentinels.length} usable Sentinels. Quorum and failover authorization can be reached`),
      { withoutQuorum: failure(NO_QUORUM) },
    ),
    myid: topologySubcommand('Return the ID of this node.', ({ self }) => bulk(self.incarnation), {
      arity: 2,
    }),
  }),
};

/**
 * Records a connection's command. StackExchange.Redis demands that `INFO` reports the mode `sentinel` on its
 * connections to Sentinels, and on no others. Both kinds arrive on one port, so the commands that a
 * connection has sent decide.
 */
export function trackSentinelUse(connection: ConnectionState, name: string): void {
  if (connection.purpose === 'data') return;
  if (!SENTINEL_COMMANDS.test(name)) connection.purpose = 'data';
  else if (name === 'sentinel') connection.purpose = 'sentinel';
}

function topologySubcommand(
  help: string,
  render: Render,
  { arity = 3, withoutQuorum = UNKNOWN_MASTER } = {},
): Subcommand {
  return {
    arity,
    help,
    run(call) {
      const { connection } = call;
      const { server, link } = connection;
      const name = call.words[2]?.slice(0, MAX_NAME_LENGTH) ?? null;
      const names = name === null ? server.sentinel.names : [name];
      server.sentinel.topology(name, link).then(
        (topology) => call.reply(topology === null ? withoutQuorum : render(topology, names, connection)),
        (error: unknown) => call.reply(errorReply(error)),
      );
      return null;
    },
  };
}

function describeMaster(
  { master, sentinels, replicas, quorum, term }: Topology,
  name: string,
  protocol: Protocol,
): string {
  const others = sentinels.length - 1;
  const fields = {
    name,
    'config-epoch': term,
    'num-slaves': replicas.length,
    'num-other-sentinels': others,
    quorum,
  };
  return describeNode(master, 'master', fields, protocol);
}

function describeOthers(
  nodes: readonly SentinelNode[],
  master: SentinelNode,
  role: 'slave' | 'sentinel',
  protocol: Protocol,
): string {
  const fields =
    role === 'slave'
      ? { 'master-link-status': 'ok', 'master-host': master.host, 'master-port': master.port }
      : {};
  return array(nodes.map((node) => describeNode(node, role, fields, protocol)));
}

function describeNode(
  { host, port, incarnation }: SentinelNode,
  role: string,
  more: Readonly<Record<string, unknown>>,
  protocol: Protocol,
): string {
  const fields = { name: `${host}:${port}`, ip: host, port, runid: incarnation, flags: role, ...more };
  return map(
    Object.entries(fields).map(([name, value]) => [bulk(name), bulk(String(value))]),
    protocol,
  );
}
