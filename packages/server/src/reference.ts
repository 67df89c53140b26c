/**
 * Descriptions of a node's routes, commands and settings as data, for reference pages and shell completion.
 */
export { type CommandDescription, commandDescriptions } from '@smalti/cli/internal';
export {
  type MetricDescription,
  metricDescriptions,
  type SettingNames,
  settingNames,
} from '@smalti/node/internal';
export { HTTP_ERROR_CATALOGUE, type HttpErrorDescription } from './http-requests/http-error-catalogue.ts';
export { HTTP_ROUTES, type HttpRoute } from './http-routes/route-catalogue.ts';
export { type RedisCommandDescription, redisCommandDescriptions } from './resp/command-descriptions.ts';
