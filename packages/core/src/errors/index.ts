export { ERROR_CATALOGUE, type ErrorDescription } from './error-catalogue.ts';
