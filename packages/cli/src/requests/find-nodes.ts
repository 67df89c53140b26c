import { isWildcard, KEYSPACE_SIGNATURE, splitAddress } from '@smalti/node/internal';
import type { BenchSettings } from '../settings/bench-settings.ts';
import { type Failure, sendRequest } from './http-request.ts';

const STATUS_REQUEST = { method: 'GET', path: '/status', body: null } as const;

/** The nodes that serve the Redis protocol. */
export interface FoundNodes {
  readonly ids: readonly string[];
  /** The Redis addresses of the nodes. */
  readonly resp: readonly string[];
  /** The reasons why other nodes cannot be used. */
  readonly failures: readonly Failure[];
}

/** Asks each node in `--http` for its Redis address. */
export async function findNodes(
  settings: Pick<BenchSettings, 'http' | 'password' | 'tls' | 'resp' | 'timeoutMs'>,
): Promise<FoundNodes> {
  const { http, password = null, tls = null, resp, timeoutMs } = settings;
  const credentials = { token: null, password, tls };
  const found = await Promise.all(
    http.map(async (address, i) => {
      const answer = await sendRequest(address, STATUS_REQUEST, credentials, timeoutMs);
      if (!answer.ok) return answer.failure;
      const machine = answer.body.machine as { readonly signature?: unknown } | undefined;
      if (machine !== undefined && machine.signature !== KEYSPACE_SIGNATURE)
        return noKeyspaceFailure(address, machine.signature);
      const place = resp?.[i] ?? resolveRedisAddress(address, answer.body.resp);
      return place === null ? noRedisAddressFailure(address) : { id: String(answer.body.id), place };
    }),
  );
  const nodes = found.flatMap((each) => ('place' in each ? [each] : []));
  return {
    ids: nodes.map(({ id }) => id),
    resp: nodes.map(({ place }) => place),
    failures: found.flatMap((each) => ('place' in each ? [] : [each])),
  };
}

/** A wildcard Redis address is resolved to the host of the node's HTTP address. */
function resolveRedisAddress(http: string, resp: unknown): string | null {
  if (typeof resp !== 'string' || resp === '') return null;
  return isWildcard(resp) ? `${http.slice(0, http.lastIndexOf(':'))}:${splitAddress(resp).port}` : resp;
}

function noKeyspaceFailure(address: string, signature: unknown): Failure {
  const message = `${address}: runs the state machine ${String(signature)}, but this command needs the built-in keyspace`;
  return { code: 'BAD_OPTION', message, outcome: null, reason: null };
}

function noRedisAddressFailure(address: string): Failure {
  const message = `${address}: does not report a Redis address; start the node with --resp, or if it serves one, pass that to this command's --resp`;
  return { code: 'NOT_READY', message, outcome: null, reason: null };
}
