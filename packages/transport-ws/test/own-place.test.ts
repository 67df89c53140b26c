import { describe, expect, it } from 'vitest';
import { OwnPlace } from '../src/own-place.ts';

const ALL = { host: '0.0.0.0', port: 9001 };

/** Returns an `OwnPlace` for a machine with two external addresses. */
function place(): OwnPlace {
  return new OwnPlace(() => ['127.0.0.1', '10.0.0.1', '192.168.0.1']);
}

describe('where a node is found that listens at all addresses', () => {
  it('is the one over which it reaches a member first, and not one of the loopback', () => {
    const own = place();
    own.listen(ALL);
    expect(own.address).toBe('');
    own.connected('::ffff:127.0.0.1', true);
    expect(own.address).toBe('127.0.0.1:9001');
    own.connected('10.0.0.1', true);
    own.connected('192.168.0.1', true);
    own.connected('127.0.0.1', true);
    expect(own.address).toBe('10.0.0.1:9001');
  });

  it('is guessed by connections with strangers, and the list of the members stays as it is', () => {
    const own = place();
    own.listen(ALL);
    own.connected('192.168.0.1', false);
    expect(own.address).toBe('192.168.0.1:9001');
    expect(own.hasMovedFrom('10.0.0.9:9001')).toBe(false);
    own.connected('10.0.0.1', true);
    own.connected('192.168.0.1', false);
    expect(own.address).toBe('10.0.0.1:9001');
    expect(own.hasMovedFrom('10.0.0.9:9001')).toBe(true);
  });

  it('has moved from where it does not listen, and not from a name or another address of its machine', () => {
    const own = place();
    own.listen(ALL);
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

describe('where a node is found that listens at one address', () => {
  it('is that one, also of the loopback, which replaces no other', () => {
    const own = place();
    own.listen({ host: '127.0.0.1', port: 9001 });
    own.connected('10.0.0.1', true);
    expect(own.address).toBe('127.0.0.1:9001');
    expect(own.hasMovedFrom('127.0.0.1:9002')).toBe(true);
    expect(own.hasMovedFrom('localhost:9001')).toBe(false);
    expect(own.hasMovedFrom('10.0.0.9:9001')).toBe(false);
  });
});

describe('where a node is found that was told', () => {
  it('is there, and nowhere else', () => {
    const own = place();
    own.tell({ host: 'n1.example', port: 443 });
    own.name({ host: 'n1', port: 9001 });
    own.listen(ALL);
    own.connected('10.0.0.1', true);
    expect(own.address).toBe('n1.example:443');
    expect(own.hasMovedFrom('10.0.0.1:9001')).toBe(true);
    expect(own.hasMovedFrom('n1.example:443')).toBe(false);
  });

  it('is where an older list names it, unless the group knows better', () => {
    const moved = place();
    moved.name({ host: '10.0.0.8', port: 9001 });
    moved.listen(ALL);
    moved.connected('10.0.0.1', true);
    expect(moved.address).toBe('10.0.0.8:9001');
    expect(moved.hasMovedFrom('10.0.0.1:9001')).toBe(false);
    const stayed = place();
    stayed.name({ host: '10.0.0.1', port: 9001 });
    stayed.listen(ALL);
    expect(stayed.hasMovedFrom('10.0.0.8:9001')).toBe(true);
  });
});
