import { expect, it } from 'vitest';
import { formatAddress, parseAddress } from '../src/building-blocks/transport/address.ts';

it.each([
  ['node_1.example-a.test:9001', 'node_1.example-a.test', 9_001],
  ['0.0.0.0:0', '0.0.0.0', 0],
  ['[::1]:65535', '::1', 65_535],
  ['[fe80::1%2]:1', 'fe80::1%2', 1],
])('parses and formats %s', (text, host, port) => {
  expect(parseAddress(text)).toEqual({ host, port });
  expect(formatAddress({ host, port })).toBe(text);
});

it.each([
  '',
  'a',
  'a:',
  ':1',
  'a:65536',
  'a:-1',
  '::1:1',
  '[a.test]:1',
  'a :1',
  'a:1/',
  'ws://a:1',
  'a:1,b:2',
])('refuses %j', (text) => expect(parseAddress(text)).toBeNull());
