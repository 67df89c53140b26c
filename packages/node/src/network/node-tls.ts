/** A node's TLS certificate and key in PEM, and the certificate's expiry. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
  readonly until: Date;
}

/** TLS on all ports of a node. Its certificate may be renewed while it runs. */
export class NodeTls {
  /** True if clients may also connect without TLS. */
  readonly optional: boolean;
  #certificate: Certificate;
  readonly #renewalListeners: ((certificate: Certificate) => void)[] = [];

  constructor(certificate: Certificate, optional = false) {
    this.#certificate = certificate;
    this.optional = optional;
  }

  get certificate(): Certificate {
    return this.#certificate;
  }

  /** Uses another certificate for new connections. Existing connections stay open. */
  renew(certificate: Certificate): void {
    this.#certificate = certificate;
    for (const take of this.#renewalListeners) take(certificate);
  }

  /** Calls `take` with each renewed certificate. */
  follow(take: (certificate: Certificate) => void): void {
    this.#renewalListeners.push(take);
  }
}
