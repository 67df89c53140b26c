import { describe, expect, it } from 'vitest';
import { OwnAddress } from '../src/own-address.ts';

const WILDCARD = { host: '0.0.0.0', port: 9001 };

/** Returns an `OwnAddress` for a machine with two external addresses. */
function createOwnAddress(): OwnAddress {
  return new OwnAddress(() => ['127.0.0.1', '10.0.0.1', '192.168.0.1']);
}

describe('the address of a node that listens on all addresses', () => {
  it('is the first non-loopback address over which it reaches a member', () => {
    const own = createOwnAddress();
    own.listen(WILDCARD);
    expect(own.address).toBe('');
    own.connected('::ffff:127.0.0.1', true);
    expect(own.address).toBe('127.0.0.1:9001');
    own.connected('10.0.0.1', true);
    own.connected('192.168.0.1', true);
    own.connected('127.0.0.1', true);
    expect(own.address).toBe('10.0.0.1:9001');
  });

  it('is guessed from unauthenticated connections, without changing the member list', () => {
    const own = createOwnAddress();
    own.listen(WILDCARD);
    own.connected('192.168.0.1', false);
    expect(own.address).toBe('192.168.0.1:9001');
    expect(own.hasMovedFrom('10.0.0.9:9001')).toBe(false);
    own.connected('10.0.0.1', true);
    own.connected('192.168.0.1', false);
    expect(own.address).toBe('10.0.0.1:9001');
    expect(own.hasMovedFrom('10.0.0.9:9001')).toBe(true);
  });

  it('replaces an address on which it does not listen, but not a host name or another local address', () => {
    const own = createOwnAddress();
    own.listen(WILDCARD);
    own.connected('10.0.0.1', true);
    for (const listed of [
      '',
      '0.0.0.0:9001',
      '[::]:9001',
      '10.0.0.9:9001',
      '10.0.0.1:9002',
      'localhost:9001',
    ])
      expect(own.hasMovedFrom(listed), listed).toBe(true);
    for (const listed of ['10.0.0.1:9001', '192.168.0.1:9001', 'n1.example:9001'])
      expect(own.hasMovedFrom(listed), listed).toBe(false);
  });
});

describe('the address of a node that listens on one address', () => {
  it('is that address, even a loopback address, which replaces no other', () => {
    const own = createOwnAddress();
    own.listen({ host: '127.0.0.1', port: 9001 });
    own.connected('10.0.0.1', true);
    expect(own.address).toBe('127.0.0.1:9001');
    expect(own.hasMovedFrom('127.0.0.1:9002')).toBe(true);
    expect(own.hasMovedFrom('localhost:9001')).toBe(false);
    expect(own.hasMovedFrom('10.0.0.9:9001')).toBe(false);
  });
});

describe('the address of a node that has one configured', () => {
  it('is always the advertised address', () => {
    const own = createOwnAddress();
    own.advertise({ host: 'n1.example', port: 443 });
    own.name({ host: 'n1', port: 9001 });
    own.listen(WILDCARD);
    own.connected('10.0.0.1', true);
    expect(own.address).toBe('n1.example:443');
    expect(own.hasMovedFrom('10.0.0.1:9001')).toBe(true);
    expect(own.hasMovedFrom('n1.example:443')).toBe(false);
  });

  it('is the one in an older member list, unless the group has a better one', () => {
    const moved = createOwnAddress();
    moved.name({ host: '10.0.0.8', port: 9001 });
    moved.listen(WILDCARD);
    moved.connected('10.0.0.1', true);
    expect(moved.address).toBe('10.0.0.8:9001');
    expect(moved.hasMovedFrom('10.0.0.1:9001')).toBe(false);
    const stayed = createOwnAddress();
    stayed.name({ host: '10.0.0.1', port: 9001 });
    stayed.listen(WILDCARD);
    expect(stayed.hasMovedFrom('10.0.0.8:9001')).toBe(true);
  });
});
