export { ERROR_CATALOGUE, type ErrorDescription } from './error-catalogue.ts';

// Former names, which earlier releases exported.

export type {
  /** @deprecated Use `ErrorDescription`. */
  ErrorDescription as ErrorWords,
} from './error-catalogue.ts';
