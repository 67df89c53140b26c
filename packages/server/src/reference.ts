/** Descriptions of a node's routes, commands and settings as data, for reference pages and shell completion. */
export { type CommandWords, commandWords } from '@smalti/cli';
export { type MetricWords, metricWords, type SettingNames, settingNames } from '@smalti/node';
export { HTTP_ERROR_CATALOGUE, type HttpErrorWords } from './http-requests/http-error-catalogue.ts';
export { HTTP_ROUTES, type HttpRoute } from './http-routes/route-catalogue.ts';
export { type RedisCommandWords, redisCommandWords } from './resp/commands/table.ts';
