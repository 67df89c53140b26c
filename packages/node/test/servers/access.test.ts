import { describe, expect, it } from 'vitest';
import { isLoopback } from '../../src/network/address.ts';
import { Access } from '../../src/servers/access.ts';

describe('protected mode', () => {
  it.each([
    ['127.0.0.1', true],
    ['127.8.9.10', true],
    ['::1', true],
    ['::ffff:127.0.0.1', true],
    ['10.0.0.1', false],
    ['0.0.0.0', false],
    ['::', false],
    ['::ffff:10.0.0.1', false],
    ['fe80::1%eth0', false],
    ['', false],
  ])('treats %j as local: %j', (address, own) => {
    expect(isLoopback(address)).toBe(own);
    expect(new Access([], true).keepsOut(address)).toBe(!own);
  });

  it('refuses no client if it is off or a password is set', () => {
    expect(new Access().keepsOut('10.0.0.1')).toBe(false);
    expect(new Access(['secret'], true).keepsOut('10.0.0.1')).toBe(false);
  });
});

describe('a password', () => {
  const bytes = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');

  it.each([
    ['secret', 'secret', true],
    ['secret', 'Secret', false],
    ['secret', 'secret ', false],
    ['secret', '', false],
    ['pässword', 'pässword', true],
    ['"secret"', 'secret', true],
    ['secret', "'secret'", true],
    ['"secret', 'secret', false],
  ])('%j is matched by %j: %j', (password, given, isRight) => {
    expect(new Access(['other', password]).isPassword(bytes(given))).toBe(isRight);
  });
});
