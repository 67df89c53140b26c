import { type ClientRequest, type IncomingMessage, type RequestOptions, request } from 'node:http';
import { request as requestSecurely } from 'node:https';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { onAbort } from '@smalti/core';
import { pickRejectionDetails } from '@smalti/core-internal';
import type { ClientTls } from '@smalti/node/internal';

/** A request to the HTTP interface of a node. */
export interface AdminRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body: string | Uint8Array | null;
  /** True if the request may change something. By default, any method but `GET` may. */
  readonly isChange?: boolean;
  /** True for a read-only request that still needs the admin token. */
  readonly isForOperator?: boolean;
  /**
   * The command to suggest if a change request gets no response, so that the operator can check whether the
   * change was applied. Default: `members`.
   */
  readonly checkWith?: string;
  /** True if sending the request twice has twice the effect. */
  readonly isAdditive?: boolean;
  readonly maxAnswerBytes?: number;
}

/** The JSON body of a node's response. */
export type Body = Readonly<Record<string, unknown>>;

export function asList(value: unknown): Body[] {
  return Array.isArray(value) ? (value as Body[]) : [];
}

/** The outcome of a request, as the node reported it or as the client inferred it. */
export type NodeAnswer =
  { readonly ok: true; readonly body: Body } | { readonly ok: false; readonly failure: Failure };

type FailedAnswer = Extract<NodeAnswer, { readonly ok: false }>;

/** The reason why a request failed, or why its outcome is unknown. It also has the details of a rejection. */
export interface Failure {
  readonly code: string;
  readonly message: string;
  readonly outcome: 'not-applied' | 'unknown' | null;
  /** A machine-readable reason, if the group refused the request. */
  readonly reason: string | null;
}

/** The client waits this much longer than the node's own timeout. */
const TIMEOUT_MARGIN_MS = 2_000;
const MAX_ANSWER_BYTES = 16 * 1024 * 1024;

/** The credentials and TLS settings for requests to nodes; null for those that are not set. */
export interface Credentials {
  readonly token: string | null;
  readonly password?: string | null;
  readonly tls?: ClientTls | null;
}

/** Sends one request to one node, without retries. Never throws. */
export function sendRequest(
  address: string,
  {
    method,
    path,
    body,
    isChange = method !== 'GET',
    isForOperator = false,
    checkWith,
    maxAnswerBytes = MAX_ANSWER_BYTES,
  }: AdminRequest,
  credentials: Credentials,
  timeoutMs: number,
  cancel?: AbortSignal,
): Promise<NodeAnswer> {
  const { tls = null } = credentials;
  return new Promise((resolve) => {
    let connected = false;
    const fail = (error: NodeJS.ErrnoException): void => {
      const isLate = error.name === 'AbortError' || error.name === 'TimeoutError';
      const what = isLate ? 'timed out' : describeError(error);
      resolve(
        connected
          ? unansweredFailure(address, what, isChange, checkWith)
          : unreachableFailure(address, error.code ?? what, tls),
      );
    };
    const headers = {
      ...(body === null ? {} : { 'content-type': 'application/json' }),
      ...authHeader(credentials, isChange || isForOperator),
    };
    const signal = AbortSignal.timeout(timeoutMs + TIMEOUT_MARGIN_MS);
    const abort = (): void => void call.destroy(new Error('cancelled'));
    const call = beginRequest(address, path, tls, { method, headers, signal }, (response) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > maxAnswerBytes) response.destroy(new Error('the response is too large'));
        else chunks.push(chunk);
      });
      response.on('error', fail);
      response.on('end', () => {
        const text = Buffer.concat(chunks).toString();
        resolve(parseResponse(address, response.statusCode ?? 0, text, isChange, checkWith));
      });
    });
    onceConnected(call, () => (connected = true));
    call.on('error', fail);
    call.on('close', onAbort([cancel], abort));
    call.end(body ?? undefined);
  });
}

/** Describes an error. For a response that is not HTTP, it suggests which kind of port was reached. */
export function describeError(error: NodeJS.ErrnoException & { readonly rawPacket?: Buffer }): string {
  if (error.code?.startsWith('HPE_') !== true) return error.message;
  const received = error.rawPacket?.toString('latin1') ?? '';
  // If the request reached the wrong port of a node, the node's reply includes the correct HTTP address.
  const [, http] = /that is spoken at ([\w.:[\]-]+)/.exec(received) ?? [];
  const what = /^[-+:$*]/.test(received)
    ? 'this is a Redis port, not an HTTP port'
    : 'this is not an HTTP port';
  return `${what}; ${http === undefined ? "use the node's --http address" : `use --http ${http}`}`;
}

/**
 * Starts a request to a node on a new connection. The path is sent unchanged, so it must be percent-encoded.
 */
export function beginRequest(
  address: string,
  path: string,
  tls: ClientTls | null,
  options: RequestOptions,
  answered: (response: IncomingMessage) => void,
): ClientRequest {
  // As part of a URL, the path would lose the names `.` and `..`.
  const withPath = { ...options, path, agent: false };
  if (tls === null) return request(`http://${address}`, withPath, answered);
  const trust = tls.ca === null ? {} : { ca: tls.ca };
  return requestSecurely(`https://${address}`, { ...withPath, ...trust }, answered);
}

/**
 * Calls `connected` once the server may have received the request: after the TCP connect or, with TLS, after
 * the handshake.
 */
export function onceConnected(call: ClientRequest, connected: () => void): void {
  call.on('socket', (socket: Socket) => {
    socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', connected);
  });
}

/** Returns the `Authorization` header, if there are credentials. */
export function authHeader(
  { token, password = null }: Credentials,
  needsToken: boolean,
): { authorization?: string } {
  // Either the token or the password authenticates a request. If a request needs the token and only the
  // password is sent, the node's reply says so.
  if (token !== null && (needsToken || password === null)) return { authorization: `Bearer ${token}` };
  if (password === null) return {};
  return { authorization: `Basic ${Buffer.from(`default:${password}`).toString('base64')}` };
}

/** Interprets a response that should be JSON, even if the server is not a Smalti node. */
export function parseResponse(
  address: string,
  status: number,
  text: string,
  isChange: boolean,
  checkWith?: string,
): NodeAnswer {
  let body: Readonly<Record<string, unknown>> | null;
  try {
    body = JSON.parse(text) as typeof body;
  } catch {
    body = null;
  }
  if (typeof body !== 'object' || body === null) {
    return unansweredFailure(
      address,
      `unexpected response with status ${status}; use the node's --http address`,
      isChange,
      checkWith,
    );
  }
  if (status === 200) return { ok: true, body };
  const { code, message, outcome, reason } = body;
  const failure = {
    code: String(code),
    message: `${address}: ${String(message)}`,
    outcome: outcome === 'unknown' || outcome === 'not-applied' ? outcome : null,
    reason: typeof reason === 'string' ? reason : null,
    ...pickRejectionDetails(body),
  } as const;
  return { ok: false, failure };
}

/** The Node.js error codes for rejected certificates, and for servers that do not use TLS. */
const UNTRUSTED_CERT_CODES = /CERT|SIGNATURE|^ERR_TLS/;
const NO_TLS_CODES = /^(?:EPROTO|ERR_SSL)/;

/**
 * Returns the failure for a request that was never sent, because the connection or the TLS handshake failed.
 */
export function unreachableFailure(address: string, why: string, tls: ClientTls | null): FailedAnswer {
  let advice = 'give the --http address of a running node';
  if (tls !== null && UNTRUSTED_CERT_CODES.test(why)) {
    advice =
      "give the certificate of its CA with --tls-ca-file, and use a host name that the node's certificate lists";
  } else if (tls !== null && NO_TLS_CODES.test(why))
    advice = 'if that node does not use TLS, omit --tls and --tls-ca-file';
  const message = `${address}: cannot be reached (${why}); ${advice}`;
  return { ok: false, failure: { code: 'UNREACHABLE', message, outcome: 'not-applied', reason: null } };
}

/** Returns the failure for a request that may have been received, but whose outcome is unknown. */
export function unansweredFailure(
  address: string,
  what: string,
  isChange: boolean,
  checkWith = 'members',
): FailedAnswer {
  const rest = isChange
    ? `; the change may have been applied, or may still be: check with smalti ${checkWith}`
    : '';
  const outcome = isChange ? 'unknown' : null;
  return {
    ok: false,
    failure: { code: 'NO_ANSWER', message: `${address}: ${what}${rest}`, outcome, reason: null },
  };
}
