import type { Refusal } from '../../contracts/transport/transport.ts';
import { brand } from '../../errors/brand.ts';
import { SmaltiError } from '../../errors/smalti-error.ts';

/** How a refusal is reported. */
export interface RefusalOptions {
  /**
   * True if the refusal is harmless: the node dialled itself, or the bond exists on another link. It causes
   * no event or warning.
   */
  readonly quiet?: boolean;
  /**
   * The text to send to the peer instead of the detail, if the detail reveals something that an
   * unauthenticated peer should not see.
   */
  readonly told?: string;
}

/** Thrown inside a handshake to refuse the other side; transports turn it into a {@link Refusal}. */
export class BondRefused extends SmaltiError {
  static {
    brand(BondRefused, 'BondRefused');
  }

  override readonly name = 'BondRefused';
  /** Identifies why the bond was refused. */
  declare readonly code: Refusal['code'];
  /** True if the refusal is harmless: see {@link RefusalOptions}. */
  readonly quiet: boolean;
  /** The text that is sent to the peer. */
  readonly told: string;

  constructor(code: Refusal['code'], detail: string, manner: RefusalOptions = {}) {
    super(code, detail, { retryable: true });
    this.quiet = manner.quiet ?? false;
    this.told = manner.told ?? detail;
  }
}
