import type { AddressInfo, Server } from 'node:net';
import { SmaltiError } from '@smalti/core';
import { splitAddress } from './address.ts';

/**
 * Error codes for an address or host name that this machine does not have yet, but may still get from DHCP, a
 * VPN or a name server.
 */
const UNASSIGNED_ADDRESS_CODES: ReadonlySet<string> = new Set(['EADDRNOTAVAIL', 'EAI_AGAIN', 'ENOTFOUND']);

/**
 * Makes a server listen, and returns its port.
 * @throws SmaltiError `ADDRESS_IN_USE` if the address is taken, and `BAD_OPTION` if it cannot be bound; both
 * errors name the flag. `BAD_OPTION` is `retryable` if the address may still be assigned.
 */
export function listenOn(server: Server, flag: string, address: string): Promise<number> {
  const { host, port } = splitAddress(address);
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void => {
      reject(listenError(error, flag, address));
    };
    server.once('error', onError);
    server.listen({ host, port, exclusive: true }, () => {
      server.off('error', onError);
      // Ignore failed accepts, for example for lack of file descriptors: the client has to reconnect.
      server.on('error', () => {});
      resolve((server.address() as AddressInfo).port);
    });
  });
}

/** Returns the local address that a server is bound to. */
export function boundAddress(server: Server): string {
  return (server.address() as AddressInfo).address;
}

/** Converts a listen error into a message for the operator. */
function listenError(error: NodeJS.ErrnoException, flag: string, address: string): SmaltiError {
  if (error.code === 'EADDRINUSE') {
    return new SmaltiError(
      'ADDRESS_IN_USE',
      `${flag} ${address}: address already in use; stop the process that uses it, or choose another port`,
      { cause: error, details: { flag, address } },
    );
  }
  const retryable = UNASSIGNED_ADDRESS_CODES.has(error.code ?? '');
  const advice = retryable ? '; use an address of this machine, or retry once the address is assigned' : '';
  const message = `${flag} ${address}: cannot listen there (${error.code ?? error.message})${advice}`;
  return new SmaltiError('BAD_OPTION', message, { cause: error, retryable, details: { flag, address } });
}
