import { checkOptions, type OptionNames } from '@smalti/core';
import type { ServedSettings } from '../node/index.ts';
import { checkToken } from '../settings/admin-token.ts';
import { address } from '../settings/checks.ts';
import { UsageError } from '../settings/index.ts';
import { passwordsIn } from '../settings/passwords.ts';
import { checked } from '../settings/take.ts';

/** The servers that a program opens on its own process, for whom, and how. */
export interface ServerOptions {
  /** Serves Redis clients at this `host:port`, such as `127.0.0.1:6379`. Default: nowhere. */
  readonly redis?: string;
  /** Serves HTTP at this `host:port`: the page, keys and values, status, events, members, backups. Default: nowhere. */
  readonly http?: string;
  /** The password of clients, or several of which each is accepted. Default: none, and everybody who reaches the ports is served. */
  readonly password?: string | readonly string[] | undefined;
  /** A file with passwords instead, one a line. It is read again when it has changed. */
  readonly passwordFile?: string;
  /** The operator's token, of 16 characters or more without blanks: it lets one change the members over HTTP, and have backups. Default: nobody can. */
  readonly adminToken?: string | undefined;
  /** Has all ports speak TLS, also the one for the other processes. Default: none does. */
  readonly tls?: TlsOptions;
}

export const SERVER_OPTIONS: OptionNames<ServerOptions> = {
  redis: true,
  http: true,
  password: true,
  passwordFile: true,
  adminToken: true,
  tls: true,
};

/** A certificate, in files that are read again when they have changed. */
export interface TlsOptions {
  /** The certificate of this process with its chain, in PEM. */
  readonly certFile: string;
  /** Its key, without a passphrase. */
  readonly keyFile: string;
  /** Clients may also come without TLS. Default false. */
  readonly optional?: boolean;
}

const TLS_OPTIONS: OptionNames<TlsOptions> = { certFile: true, keyFile: true, optional: true };

/** @throws SmaltiError `BAD_OPTION` that names the option, and what to do. */
export function servedSettings(options: ServerOptions): ServedSettings {
  const { redis, http, passwordFile = null, adminToken, tls } = options;
  if (tls !== undefined) checkOptions('tls', tls, TLS_OPTIONS);
  return {
    resp: redis === undefined ? null : checked('redis', redis, address),
    http: http === undefined ? null : checked('http', http, address),
    passwords: passwordsOf(options),
    passwordFile,
    adminToken: adminToken === undefined ? null : checkToken('adminToken', undefined, adminToken.trim()),
    tls: tls === undefined ? null : { optional: false, ...tls },
    limits: {},
    servers: {},
  };
}

function passwordsOf(options: ServerOptions): readonly string[] {
  const { password, passwordFile } = options;
  // A variable that is not set must not open the ports to everybody.
  if (!('password' in options)) return [];
  const rule = 'is not there: leave the option out to serve whoever reaches the ports';
  if (password === undefined || password.length === 0) throw new UsageError('password', undefined, rule);
  if (passwordFile !== undefined) {
    throw new UsageError('password', undefined, 'cannot be given with passwordFile; give only one of them');
  }
  return passwordsIn('password', undefined, [password].flat().join('\n'));
}
