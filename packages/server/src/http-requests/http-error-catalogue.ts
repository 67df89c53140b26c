import type { HttpErrorCode } from './http-error.ts';

/** The meaning of an HTTP error code, and what to do about it. */
export interface HttpErrorDescription {
  readonly meaning: string;
  readonly advice: string;
}

/**
 * The error codes that only the HTTP API uses. The others are in `ERROR_CATALOGUE` of
 * `@smalti/core-internal`.
 */
export const HTTP_ERROR_CATALOGUE: Readonly<Record<HttpErrorCode, HttpErrorDescription>> = {
  KEY_NOT_FOUND: { meaning: 'The key does not exist.', advice: '' },
  WRONG_TYPE: {
    meaning: 'The key holds a collection, not a single value.',
    advice:
      'Use it over the Redis protocol, or with a collection of `smalti`. To replace it, delete it first.',
  },
  PRECONDITION_FAILED: {
    meaning: 'The condition in `If-Match` or `If-None-Match` is false. Nothing was written.',
    advice: 'Read the key again, and retry with its current ETag.',
  },
  BAD_KEY: {
    meaning: 'The percent-encoding of the key is invalid.',
    advice: 'Write a percent sign as `%25`.',
  },
  BAD_REQUEST: {
    meaning: 'A parameter, a header or the request itself is invalid. The message has the details.',
    advice: 'Correct the request.',
  },
  BODY_TOO_LARGE: {
    meaning:
      'The body is longer than `maxCommandBytes`, or the input of a call has more than 250,000 values.',
    advice: 'Split it, or raise `maxCommandBytes` on all nodes if it is too long.',
  },
  NOT_FOUND: {
    meaning: 'No route has this path.',
    advice: 'The message lists the valid paths.',
  },
  METHOD_NOT_ALLOWED: {
    meaning: 'The path does not support this method.',
    advice: 'The `allow` header lists the supported methods.',
  },
  NOT_READY: {
    meaning: 'The node is starting, is shutting down, or has no leader.',
    advice: 'Retry, or try another node.',
  },
  UNAUTHORIZED: {
    meaning: 'The password, ticket or admin token is missing or wrong.',
    advice:
      'Send it as `authorization: Bearer …`. The `smalti` command takes `--password-file` and `--token-file`.',
  },
  FOREIGN_PAGE: {
    meaning:
      'A node without a password was addressed by a host name that it does not serve, or a web page from an untrusted origin sent the request.',
    advice:
      'Give the node a password, or add the host name to `--allowed-hosts`. For a client, a client session or a call of a service, add the origin of the web page to `--allowed-origins`.',
  },
  TLS_REQUIRED: {
    meaning: 'The port accepts only TLS connections.',
    advice: 'Use `https://`, or `--tls`.',
  },
  PROTECTED_MODE: {
    meaning: 'The node has no password, and serves only local clients.',
    advice: 'Start it with `--password-file` to serve other machines.',
  },
  ADMIN_DISABLED: {
    meaning: 'The node was started without an admin token, so its admin API is disabled.',
    advice: 'Start it with `--admin-token-file`, or try another node.',
  },
  NO_CHECKPOINT: {
    meaning: 'The node has no agreed checkpoint, or does not keep checkpoints.',
    advice: 'Omit `fresh=false`, or try another node.',
  },
  OUT_OF_MEMORY: {
    meaning: 'A voter is out of memory, so the state cannot grow.',
    advice:
      'The message names the node, and says whether its data or its application takes the memory. Delete keys, let workers drain the queues, fix the leak, or give all nodes more memory.',
  },
  INTERNAL: { meaning: 'The server has a bug.', advice: 'The server logs the details.' },
};
