// Generated from settings/schema.ts by `pnpm generate`. Do not edit.
import type { Preference } from '@smalti/core';
import type { LoggerLike } from '@smalti/platform-node';
import type { Plugins } from '../../plugins/kinds.ts';
import type { MachineFactory, MachineOpener } from '../../machine/node-machine.ts';
import type { Section } from '../../settings/schema.ts';
import type { OpenTelemetryMeter, OpenTelemetryTracer } from '../../telemetry/open-telemetry.ts';

/** The options that make a process a member of a group. */
export interface MemberOptions {
  /** The permanent name of this process in the group: 1 to 64 characters of `A-Z a-z 0-9 . _ -`. It is derived from the address by default. With `join` or `discover`, a process reuses the name that is stored in its data directory, so its address may change. */
  readonly id?: string;
  /** The data directory. It is created if it is missing, and no other process may use it. A process without it keeps everything in memory, and then needs `inMemory` to open a port or an archive. */
  readonly data: string;
  /** Confirms that a process with `http`, `redis` or an archive needs no `data`, and loses everything when it stops, as in a test. `data` and `listen` must then be absent or undefined. */
  readonly inMemory?: boolean;
  /** The address on which this process accepts connections from its peers. It requires `data` and `key`. Omit it for a group of one without a port. */
  readonly listen: string;
  /** The address that peers dial, if it differs from the listen address, as with the published port of a container. */
  readonly advertise?: string;
  /** Do not encrypt the traffic between nodes, for a proxy that reads WebSockets. Set it on all nodes. Anyone on the network can then read and modify that traffic. */
  readonly plaintextPeers?: boolean;
  /** The addresses of the other processes of a new group, exactly as they appear in their `listen` or `advertise`. Processes that name each other bootstrap the group together. Omit `peers` for a group of one, or if you set `join`. */
  readonly peers?: readonly string[];
  /** Join the group that has a member at one of these addresses. */
  readonly join?: readonly string[];
  /** Find the other nodes in DNS: dns:NAME:PORT for A and AAAA records, or dns:_SERVICE._tcp.NAME for SRV records. A new node joins the cluster that it finds; smalti init creates the cluster if none exists yet. */
  readonly discover?: string;
  /** With discovery, create a cluster without smalti init. For development only: if all members are missing from discovery, new nodes create a second, empty cluster. */
  readonly autoInit?: boolean;
  /** The odd number of voters that the group aims for. The group stores the initial value, so use smalti voters, not this setting, to change it later. */
  readonly voters?: number;
  /** Declares that the data directory does not outlive this process. The node leaves the group when it stops. If the node crashes, the group soon replaces and removes it. The node reports ready only when it is safe to stop another node. */
  readonly ephemeral?: boolean;
  /** The group key: a random secret of 16 bytes or more, the same for all members. You can also pass the content of a key file, which may have several keys and comments. */
  readonly key: string | Uint8Array | undefined;
  /** Belong only to the cluster with this id, and never bootstrap a new one. The id is `cluster` in the status. */
  readonly cluster?: string;
  /** The group id, needed once the key that the group was bootstrapped with is no longer among the keys of this node. The id is `group` in the status. */
  readonly group?: string;
  /** One of normal, reluctant (leads only if no other node can) and observer (serves reads and writes, but never votes). Default: normal. */
  readonly preference?: Preference;
  /** Serve Redis clients at this address. */
  readonly redis?: string;
  /** Serve the HTTP API and the dashboard at this address. */
  readonly http?: string;
  /** The password for Redis and HTTP clients, or a list of accepted passwords. A node without a password refuses to open these ports on an address other than a loopback address. */
  readonly password?: string | readonly string[] | undefined;
  /** A file with the passwords for Redis and HTTP clients, one on each line. It is reloaded when it changes. */
  readonly passwordFile?: string;
  /** If the node has no password, serve only clients on the same host. */
  readonly protectedMode?: boolean;
  /** Start without a password although other machines can reach the Redis or HTTP port. Anyone who can reach it may then read and change all data. */
  readonly allowAnonymous?: boolean;
  /** If the node has no password, also serve HTTP requests and clients that address it by these host names, such as smalti.internal. IP addresses and localhost are always served. Separate several names with commas. */
  readonly allowedHosts?: string | readonly string[];
  /** Let web pages from these origins, such as https://app.example.com or capacitor://localhost, connect as clients, open client sessions and call a service. Separate several origins with commas. */
  readonly allowedOrigins?: string | readonly string[];
  /** Accept tickets that are signed with this key: a secret of 32 bytes or more, or a public key in PEM or JWK format. If you give several keys, each is accepted. */
  readonly ticketKey?: string | readonly string[] | undefined;
  /** A file with the keys that verify tickets: secrets on one line each, or public keys in PEM or JWK format. It is reloaded when it changes. */
  readonly ticketKeyFile?: string;
  /** Accept tickets that are signed with a key of the JWK set at this https URL, which an identity provider publishes. You must also set the ticket issuer, and the ticket audience or the ticket client id. */
  readonly ticketJwksUrl?: string;
  /** Accept only tickets whose iss claim is exactly this text. If a JWKS URL is set, this rule applies only to tickets that are signed with a key from that URL. */
  readonly ticketIssuer?: string;
  /** Accept only tickets for this audience. Set it if several clusters share a ticket key. */
  readonly ticketAudience?: string;
  /** Also accept the ticket issuer's tokens that have no audience, as with Amazon Cognito. In such a token, the client_id claim must be this text, and the token_use claim must be the word access. */
  readonly ticketClientId?: string;
  /** Add a process to the group only if its ticket has a join grant for its node id. The leader checks the ticket, and any voter may become the leader, so set this on all nodes. */
  readonly requireJoinTicket?: boolean;
  /** The ticket with which this node asks to join a group that requires one. Once the node is a member, it no longer needs the ticket. */
  readonly joinTicket?: string | undefined;
  /** The token for admin requests over HTTP, such as membership changes and backups: 16 or more characters without spaces. A node without a token refuses the requests that need one. */
  readonly adminToken?: string | undefined;
  /** The memory limit of this process, in bytes. At the limit, writes that need more memory are refused. Default: derived from the limits of the heap and the container, which also cap a value that you set. */
  readonly maxMemoryBytes?: number;
  /** The keyspace notifications that this node's subscribers receive, given as Redis's flags, such as KEA. CONFIG SET overrides this setting on all nodes. Default: none. */
  readonly notifyKeyspaceEvents?: string;
  /** The master names that this node lists for Redis Sentinel clients. Separate several with commas, and give all nodes the same names. Default: mymaster. */
  readonly sentinelNames?: string | readonly string[];
  /** Back up checkpoints and the log to this directory or s3://bucket/prefix. New nodes also fetch the state from there. S3 credentials come from the AWS_* variables. */
  readonly archive?: string;
  /** Take a checkpoint for the archive at least this often while the state changes, such as 15m. Default: 900000. */
  readonly archiveEveryMs?: number | string;
  /** How many of the newest generations the archive keeps. A generation is one full backup and the incremental ones that build on it. The archive also keeps the generations of the last 24 hours, unless you explicitly set this to 1 or 2, or set the archive days to 0. Default: 2. */
  readonly archiveGenerations?: number;
  /** The number of previous days for which the archive also keeps the last checkpoint of the day. Default: 7. */
  readonly archiveDays?: number;
  /** This setting has no effect, because every node writes its archive in layout 2. Default: auto. */
  readonly archiveLayout?: 'auto' | '2';
  /** Create an empty cluster although the archive has backups of an earlier one. The refusal prints the code, which is valid until the new cluster has made its first backup. */
  readonly confirmEmptyStart?: string;
  /** How long a Lua script may run while this node leads, such as 3s; at most 4s. All writes wait meanwhile. Default: 2000, or a quarter of electionMinMs if that is more. */
  readonly scriptTimeLimitMs?: number | string;
  /** Changes nothing, because a node always refuses a client's input that it cannot check against the call's schema. The value false is refused. */
  readonly requireCheckedInput?: boolean;
  /** How long a client's query of a custom state machine may run, such as 500ms; 0 means no limit. The node does nothing else meanwhile. A service ignores this setting: its queries have the same time limit as its commands. Default: 2000 for a machine from defineMachine, and 0 for a hand-written one. */
  readonly clientQueryTimeoutMs?: number | string;
  /** How long the leader of a service waits for its running actions before it stops or transfers leadership, such as 20s. A supervisor should wait five seconds longer than this before it kills the process. Default: 4000. */
  readonly actionDrainTimeoutMs?: number | string;
  /** How long the start waits for another process to release the data directory, such as 1m. Set it if a process manager starts the new process before it stops the old one. Default: 0. */
  readonly directoryTimeoutMs?: number | string;
  /** Start although the data directory cannot be locked, as on a file system without locks. You must then ensure that no second process opens it, which would corrupt the data. */
  readonly allowUnlockedDirectory?: boolean;
  /** Start although the replay of a machine from defineMachine gives another state than this node had, as after an edit of a handler. Acknowledged results then change. Remove the setting after that start. */
  readonly acceptReplayedState?: boolean;
  /** The heartbeat interval and the election timeouts. */
  readonly timing?: Section<'timing'>;
  /** Limits on commands, buffers and connections. */
  readonly limits?: Section<'limits'>;
  /** When checkpoints are taken, and how fast they are written. */
  readonly checkpoints?: Section<'checkpoints'>;
  /** Makes a custom state machine read its checkpoint on demand, so that the state may exceed memory. Give `true`, or an object with the limits `cacheBytes` and `overlayBytes` of `PagingOptions`. Default: false. */
  readonly paging?: boolean | Section<'paging'>;
  /** A custom state machine: the result of `defineService` or `defineMachine`, a function that returns a new `StateMachine`, or an object whose `open` method returns one. Default: the built-in keyspace. */
  readonly machine?: MachineFactory | MachineOpener;
  /** Replaces the stores, the transport or the sync strategies, and adds an archive, further strategies, discovery or a ticket validator. */
  readonly plugins?: Plugins;
  /** Receives the log messages: `console`, pino, winston, or any object with some of their methods. Default: warnings and errors on stderr. */
  readonly logger?: LoggerLike;
  /** A `Meter` of `@opentelemetry/api`. It receives the metrics that a node exports to Prometheus. */
  readonly meter?: OpenTelemetryMeter;
  /** A `Tracer` of `@opentelemetry/api`. It records spans for this program's commands and queries, and for HTTP requests with a `traceparent`. */
  readonly tracer?: OpenTelemetryTracer;
  /** Aborts the start, and closes what was opened. If a state machine's `open` is pending, the directory and ports stay in use until `open` settles. A new start in this process waits up to 5 seconds for their release. */
  readonly signal?: AbortSignal;
  /** Enables TLS for clients. The peer port then uses the same certificate, and accepts only TLS. */
  readonly tls?: TlsOptions;
}

/** The certificate of a process. */
export interface TlsOptions {
  /** The file with the certificate and its chain, in PEM. If it is set, all ports use TLS. The file is reloaded when it changes. */
  readonly certFile: string;
  /** The file with the private key of the certificate, without a passphrase. */
  readonly keyFile: string;
  /** Also accept clients without TLS. */
  readonly optional?: boolean;
}
