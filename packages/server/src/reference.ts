/**
 * Descriptions of a node's routes, commands and settings as data, for reference pages and shell completion.
 */
export { type CommandDescription, commandDescriptions } from '@smalti/cli';
export { type MetricDescription, metricDescriptions, type SettingNames, settingNames } from '@smalti/node';
export { HTTP_ERROR_CATALOGUE, type HttpErrorDescription } from './http-requests/http-error-catalogue.ts';
export { HTTP_ROUTES, type HttpRoute } from './http-routes/route-catalogue.ts';
export { type RedisCommandDescription, redisCommandDescriptions } from './resp/command-descriptions.ts';

// Former names, which earlier releases exported.

export {
  /** @deprecated Use `CommandDescription`. */
  type CommandDescription as CommandWords,
  /** @deprecated Use `commandDescriptions`. */
  commandDescriptions as commandWords,
} from '@smalti/cli';
export {
  /** @deprecated Use `MetricDescription`. */
  type MetricDescription as MetricWords,
  /** @deprecated Use `metricDescriptions`. */
  metricDescriptions as metricWords,
} from '@smalti/node';
export type {
  /** @deprecated Use `HttpErrorDescription`. */
  HttpErrorDescription as HttpErrorWords,
} from './http-requests/http-error-catalogue.ts';
export {
  /** @deprecated Use `RedisCommandDescription`. */
  type RedisCommandDescription as RedisCommandWords,
  /** @deprecated Use `redisCommandDescriptions`. */
  redisCommandDescriptions as redisCommandWords,
} from './resp/command-descriptions.ts';
