import { SmaltiError } from 'smalti/client';

export const UNAVAILABLE = 'Booking is not available right now.';

/** Only the service's rejections are written for customers. All other errors are for operators. */
export function explain(error: Error): string {
  if (error instanceof SmaltiError && error.code === 'REJECTED') return error.message;
  console.warn(error);
  return error instanceof SmaltiError && error.outcome === 'unknown'
    ? `${UNAVAILABLE} Your request may still go through: check your seats when the connection is back.`
    : `${UNAVAILABLE} Please try again in a moment.`;
}
