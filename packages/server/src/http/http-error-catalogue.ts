import type { HttpErrorCode } from './http-error.ts';

/** The meaning of an HTTP error code, and what to do about it. */
export interface HttpErrorWords {
  readonly meaning: string;
  readonly advice: string;
}

/** The error codes that only the HTTP API uses. The others are in `ERROR_CATALOGUE` of `@smalti/core/errors`. */
export const HTTP_ERROR_CATALOGUE: Readonly<Record<HttpErrorCode, HttpErrorWords>> = {
  KEY_NOT_FOUND: { meaning: 'There is no value at this key.', advice: '' },
  WRONG_TYPE: {
    meaning: 'There is a collection at this key, which has no single value.',
    advice: 'Read it over the Redis protocol, or with a collection of `smalti`.',
  },
  PRECONDITION_FAILED: {
    meaning: 'The condition in `If-Match` or `If-None-Match` is false. Nothing was written.',
    advice: 'Read the key again, and retry with its current ETag.',
  },
  BAD_KEY: {
    meaning: 'The percent-encoding of the key is damaged.',
    advice: 'Write a percent sign as `%25`.',
  },
  BAD_REQUEST: {
    meaning: 'A parameter, a header or the request itself is not what it should be. The message says which.',
    advice: 'Correct it.',
  },
  BODY_TOO_LARGE: {
    meaning: 'The value is longer than `maxCommandBytes`.',
    advice: 'Split it, or raise the limit on all nodes.',
  },
  NOT_FOUND: {
    meaning: 'There is nothing at this path.',
    advice: 'The message has the paths that there are.',
  },
  METHOD_NOT_ALLOWED: {
    meaning: 'The path exists, for other methods.',
    advice: 'The header `allow` names them.',
  },
  NOT_READY: {
    meaning: 'The node is opening its log, is stopping, or knows no leader.',
    advice: 'Ask again, or ask another node.',
  },
  UNAUTHORIZED: {
    meaning: 'The password or the operator’s token was not given, or is another.',
    advice:
      'Send it as `authorization: Bearer …`. The command `smalti` takes `--password-file` and `--token-file`.',
  },
  FOREIGN_PAGE: {
    meaning:
      'A page in a browser would change something, under a name that anybody could have given to the node.',
    advice: 'Send the operator’s token, or put a proxy with a name of its own before the nodes.',
  },
  TLS_REQUIRED: {
    meaning: 'The port takes connections with TLS alone.',
    advice: 'Use `https://`, or `--tls`.',
  },
  PROTECTED_MODE: {
    meaning: 'The node has no password, and serves only clients of its own machine.',
    advice: 'Start it with `--password-file`, or without `--protected-mode`.',
  },
  ADMIN_DISABLED: {
    meaning: 'The node was started without an operator’s token, so nothing can be changed through it.',
    advice: 'Start it with `--admin-token-file`, or ask another node.',
  },
  NO_CHECKPOINT: {
    meaning: 'The node has no checkpoint that the group agreed on, or keeps none.',
    advice: 'Omit `fresh=false`, or ask another node.',
  },
  OUT_OF_MEMORY: {
    meaning: 'A voter has no memory left for a larger state.',
    advice:
      'Delete keys, let workers drain the queues, or give all nodes more memory. The message names the node.',
  },
  INTERNAL: { meaning: 'The server has a bug.', advice: 'Its log has the details.' },
};
