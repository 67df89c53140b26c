/** What a node shows to whoever connects with TLS: PEM texts, and until when that is good. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
  readonly until: Date;
}

/** TLS on all ports of a node. Its certificate may be renewed while it runs. */
export class NodeTls {
  /** Clients may also come without TLS. */
  readonly optional: boolean;
  #certificate: Certificate;
  readonly #followers: ((certificate: Certificate) => void)[] = [];

  constructor(certificate: Certificate, optional = false) {
    this.#certificate = certificate;
    this.optional = optional;
  }

  get certificate(): Certificate {
    return this.#certificate;
  }

  /** Shows another one from now on. Connections that stand go on. */
  renew(certificate: Certificate): void {
    this.#certificate = certificate;
    for (const take of this.#followers) take(certificate);
  }

  /** Whoever shows the certificate is told of each further one. */
  follow(take: (certificate: Certificate) => void): void {
    this.#followers.push(take);
  }
}
