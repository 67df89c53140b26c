import { isIP } from 'node:net';
import type { TicketValidator } from '@smalti/core';
import { hostNameOf, isLoopback } from '../network/address.ts';
import { areSameSecret, digestOfSecret, type SecretDigest } from './secrets.ts';

/** The names of containers and of Kubernetes Services. */
const PRIVATE_NAME_PATTERN = /^[^.]+$|\.(?:internal|svc|cluster\.local)$/;
/** A WebSocket request with one of these headers comes from a web page or through a reverse proxy. */
const INDIRECT_HEADERS = ['origin', 'forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-real-ip'];

/** The headers of an HTTP request, by their names in lower case. */
interface RequestHeaders {
  readonly host?: string | undefined;
  readonly [name: string]: unknown;
}

/**
 * Decides which clients may use a node. A client needs a password or a ticket. If no password is set, all
 * clients are allowed, or only local clients in protected mode.
 */
export class Access {
  /** If set and there is no password, only clients on this machine are served. */
  readonly protectedMode: boolean;
  /** Verifies tickets; null if the node accepts none. */
  tickets: TicketValidator | null = null;
  #passwordDigests: readonly SecretDigest[] = [];
  readonly #allowedHosts: ReadonlySet<string | null>;
  readonly #allowsAnonymous: boolean;
  /** Most requests repeat this `Host` header, and need not be parsed. */
  #lastServedHost: string | null = null;

  constructor(
    passwords: readonly string[] = [],
    protectedMode = false,
    allowedHosts: readonly string[] = [],
    allowAnonymous = false,
  ) {
    this.#allowsAnonymous = allowAnonymous;
    this.#allowedHosts = new Set(allowedHosts.map(hostNameOf));
    this.protectedMode = protectedMode;
    this.accept(passwords);
  }

  get needsPassword(): boolean {
    return this.#passwordDigests.length > 0;
  }

  /** Replaces the accepted passwords. Clients that are already authenticated stay connected. */
  accept(passwords: readonly string[]): void {
    this.#passwordDigests = passwords.map((password) =>
      digestOfSecret(Buffer.from(password, 'utf8').toString('latin1')),
    );
  }

  /**
   * Checks a password in constant time, to prevent timing attacks.
   * @param given the password's bytes, as a latin1 string.
   */
  isPassword(given: string): boolean {
    const digest = digestOfSecret(given);
    return this.#passwordDigests.filter((each) => areSameSecret(each, digest)).length > 0;
  }

  /** Returns true if protected mode refuses a client with this address. */
  keepsOut(address: string | undefined): boolean {
    return this.protectedMode && !this.needsPassword && !isLoopback(address ?? '');
  }

  /**
   * Returns true if a request with this `Host` header may be served. Without a password, only the network
   * keeps strangers out. A web page gets past it by pointing its own host name at the node (DNS rebinding),
   * and a reverse proxy lets everybody in. Both send a name that the operator has not listed.
   */
  servesHost(header: string): boolean {
    if (this.needsPassword || header === this.#lastServedHost) return true;
    const name = hostNameOf(header);
    if (name === null) return false;
    const isServed = isIP(name) !== 0 || /(?:^|\.)localhost$/.test(name) || this.#allowedHosts.has(name);
    if (isServed) this.#lastServedHost = header;
    return isServed;
  }

  /**
   * Like {@link servesHost}, for a WebSocket request. With `allowAnonymous`, the operator has let the node's
   * network in, whose programs use private names, such as that of a container. Other requests cannot have
   * this exception, because a page's read from its own origin has no `Origin`, and so looks like a program's.
   */
  servesWebSocket(headers: RequestHeaders): boolean {
    const { host = '' } = headers;
    if (this.servesHost(host)) return true;
    const isDirect = INDIRECT_HEADERS.every((name) => headers[name] === undefined);
    return this.#allowsAnonymous && isDirect && PRIVATE_NAME_PATTERN.test(hostNameOf(host) ?? '');
  }
}
