import { atLeast, float, natural, optional, tuple } from '../../operation/fields.ts';
import { error } from '../../operation/result.ts';
import type { OwnNames } from '../../operation/touches.ts';
import { milliseconds } from '../jobs/fields.ts';

const MAX_SPEC_BYTES = 1_024;

export const INVALID_SPEC = error(`ERR the declaration of a schedule has 1 to ${MAX_SPEC_BYTES} bytes`);

export function isValidSpec(spec: string): boolean {
  return spec !== '' && spec.length <= MAX_SPEC_BYTES;
}

export const occurrence = optional(tuple(milliseconds, float));
export const occurrenceRange = optional(tuple(milliseconds, milliseconds, atLeast(1, natural)));

export const scheduleTouches = ({ name }: { readonly name: string }): OwnNames => [
  ['put', name],
  ['work', name],
];
