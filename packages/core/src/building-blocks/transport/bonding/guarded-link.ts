import type { Link } from '../../../contracts/transport/link.ts';
import type { Random } from '../../../ports/random.ts';

const UNMATCHED_BINDING_BYTES = 32;

/**
 * Returns a link that never throws. The switchboard calls links from timers and I/O callbacks, where a throw
 * would end the process.
 *
 * @param failed receives the name of the method that has thrown, and the error.
 */
export function guardedLink(
  link: Link,
  random: Random,
  failed: (method: keyof Link, error: unknown) => void,
): Link {
  const guarded =
    <Args extends unknown[], T>(method: keyof Link, call: (...args: Args) => T, fallback: T) =>
    (...args: Args): T => {
      try {
        return call(...args);
      } catch (error) {
        failed(method, error);
        return fallback;
      }
    };
  const binding = guarded('binding', (): Uint8Array | null => link.binding(), null);
  return {
    address: link.address,
    // An empty binding could match the peer's. A random one matches nothing, so the handshake fails.
    binding: () => binding() ?? random.bytes(UNMATCHED_BINDING_BYTES),
    encryption: link.encryption,
    send: guarded('send', (...args: Parameters<Link['send']>) => link.send(...args), undefined),
    queued: guarded('queued', (lane) => link.queued(lane), 0),
    received: guarded('received', () => link.received(), 0),
    proven: guarded('proven', (...args: Parameters<Link['proven']>) => link.proven(...args), undefined),
    forgotten: guarded('forgotten', (channel) => link.forgotten(channel), undefined),
    close: guarded('close', (code, detail) => link.close(code, detail), undefined),
  };
}
