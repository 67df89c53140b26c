import { DecodeError, SmaltiError } from '@smalti/core';

/** Something that was noticed. */
export interface Finding {
  /** `damage`: something is missing, or is not what it was. `note`: it is well so, and of interest. */
  readonly weight: 'damage' | 'note';
  /** That of the error that a node would tell. */
  readonly code: string;
  /** Where, what it means, and what to do. */
  readonly message: string;
}

/** An error that a store or a node would tell. Others are bugs, and thrown. */
export function damageOf(error: unknown): Finding {
  if (error instanceof DecodeError)
    return damage('STORAGE_CORRUPT', `what is there makes no sense: ${error.message}`);
  if (!(error instanceof SmaltiError)) throw error;
  return { weight: 'damage', code: error.code, message: error.message.replaceAll(/\s+/g, ' ') };
}

/** The same, in other words. */
export function damage(code: string, message: string): Finding {
  return { weight: 'damage', code, message };
}

export function note(code: string, message: string): Finding {
  return { weight: 'note', code, message };
}
