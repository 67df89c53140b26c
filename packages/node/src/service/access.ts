import { BlockList, isIP } from 'node:net';
import { areSameSecret, digestOfSecret, type SecretDigest } from './secrets.ts';

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8, 'ipv4');
LOOPBACK.addAddress('::1', 'ipv6');

/** True for an address that only this machine can come from, or reach. */
export function isLoopback(address: string): boolean {
  const family = isIP(address);
  return family !== 0 && LOOPBACK.check(address, family === 4 ? 'ipv4' : 'ipv6');
}

/** Who may use a node: whoever knows a password; without one everybody, or in protected mode this machine alone. */
export class Access {
  /** Without a password, only clients of this machine are served. */
  readonly protectedMode: boolean;
  #digests: readonly SecretDigest[] = [];

  constructor(passwords: readonly string[] = [], protectedMode = false) {
    this.protectedMode = protectedMode;
    this.accept(passwords);
  }

  get needsPassword(): boolean {
    return this.#digests.length > 0;
  }

  /** Each of these is accepted from now on, and no other. Who came in before stays. */
  accept(passwords: readonly string[]): void {
    this.#digests = passwords.map((password) =>
      digestOfSecret(Buffer.from(password, 'utf8').toString('latin1')),
    );
  }

  /**
   * Takes as long whatever the difference, so that nobody can find a password out piece by piece.
   *
   * @param given bytes, as a latin1 string.
   */
  isPassword(given: string): boolean {
    const digest = digestOfSecret(given);
    return this.#digests.filter((each) => areSameSecret(each, digest)).length > 0;
  }

  /** True for a client that is not served, by its address. */
  keepsOut(address: string | undefined): boolean {
    return this.protectedMode && !this.needsPassword && !isLoopback(address ?? '');
  }
}
