import { expect, it } from 'vitest';
import * as checks from '../../src/settings/checks.ts';

const size = checks.size(1024, 2 ** 40, 'MiB');
const duration = checks.duration(1, 86_400_000);
const CHECKS = {
  size,
  duration,
  http: checks.httpAddress,
  redis: checks.redisAddress,
  level: checks.logLevel,
};

it.each([
  ['size', '2G', 2 ** 31],
  ['size', '512Mi', 2 ** 29],
  ['size', '1.5 gb', 1.5 * 2 ** 30],
  ['size', '64KiB', 65_536],
  ['size', '4096B', 4096],
  ['size', '64', 2 ** 26],
  ['duration', '10s', 10_000],
  ['duration', '250ms', 250],
  ['duration', '0.5S', 500],
  ['duration', '1h30m', 5_400_000],
  ['duration', 40, 40],
  ['http', 'http://node-1:8001/', 'node-1:8001'],
  ['http', 'HTTPS://node-1', 'node-1:443'],
  ['http', 'http://[::1]:8001/#data', '[::1]:8001'],
  ['http', '8001', '127.0.0.1:8001'],
  ['redis', 'redis://[::1]', '[::1]:6379'],
  ['redis', 'redis://cache:7001/0', 'cache:7001'],
  ['level', 'INFO', 'info'],
  ['level', 'Warning', 'warn'],
] as const)('parses the %s %j', (kind, given, expected) => {
  expect(CHECKS[kind](given)).toBe(expected);
});

it.each([
  ['size', '2X', 'the units are K, M, G and T, and a bare number is MiB'],
  ['size', '2T', 'from 1KiB to 1TiB'],
  ['size', '-1G', 'must be a size'],
  ['size', '10s', 'must be a size'],
  ['duration', '1m30', 'a bare number is milliseconds'],
  ['duration', '10 years', 'from 1ms to 1d'],
  ['duration', '1.5', 'must be a duration'],
  ['duration', '', 'must be a duration'],
  ['http', 'redis://a:1', 'starts with http://'],
  ['http', 'http://a:1/smalti', 'must not have a path'],
  ['http', '80800', 'at most 65535'],
  ['redis', 'redis://:secret@a:1', 'must not contain a password'],
] as const)('rejects the %s %j', (kind, given, rule) => {
  expect(() => CHECKS[kind](given)).toThrow(rule);
});

it('host names are normalized, and have no scheme, port or wildcard', () => {
  expect(checks.hostNames('A.example., n_1, [::1]')).toEqual(['a.example', 'n_1', '::1']);
  for (const name of ['http://a', 'a:8001', '*', '*.example', '.example', ''])
    expect(() => checks.hostNames(name), name).toThrow('must list host names');
});
