/** What a node serves and what its command takes, as data: for references, completion and the like. */
export { type CommandWords, commandWords } from '@smalti/cli';
export { type MetricWords, metricWords } from '@smalti/node';
export { type SettingNames, settingNames } from '@smalti/node/internal';
export { HTTP_ERROR_CATALOGUE, type HttpErrorWords } from './http/http-error-catalogue.ts';
export { HTTP_ROUTES, type HttpRoute } from './http/route-catalogue.ts';
export { type RedisCommandWords, redisCommandWords } from './resp/commands/command-words.ts';
