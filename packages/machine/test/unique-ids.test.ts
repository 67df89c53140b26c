import { type ApplyContext, cursor } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import { createIdSource } from '../src/calls/unique-ids.ts';
import { defineService } from '../src/index.ts';
import { ServiceReplica } from './service-replica.ts';

const randomOf = (byte: number) => ({
  next: () => expect.unreachable('an id must reveal no output of the generator behind context.random'),
  bytes: (length: number) => new Uint8Array(length).fill(byte),
});
const sourceAt = (time: number, index: number, random = 0) =>
  createIdSource({ time, at: cursor(1, index) } as ApplyContext, randomOf(random));

describe('the ids of a service', () => {
  it('consist of the time, the index, a count and random digits', () => {
    const service = defineService({
      name: 'test/ids',
      state: {},
      commands: { two: (_state, _input: undefined, { id }) => [id(), id()] },
    });
    expect(new ServiceReplica(service).round(service.command('two', undefined))).toEqual([
      ['0000000070000000000100000000000', '0000000070000000000100001000000'],
    ]);
  });

  it('sort in the order of their creation, also where a number gains a digit', () => {
    const ids = [
      ...Array.from({ length: 40 }, sourceAt(35, 35, 255)),
      sourceAt(35.5, 36)(),
      sourceAt(36, 37)(),
      sourceAt(Date.UTC(4999, 0), Number.MAX_SAFE_INTEGER)(),
    ];
    expect([...new Set(ids)].sort()).toEqual(ids);
    for (const id of ids) expect(id).toMatch(/^[0-9a-z]{31}$/);
  });

  it('draw their random digits once in a run, and only if the handler asks for an id', () => {
    const random = randomOf(1);
    const bytes = vi.spyOn(random, 'bytes');
    const id = createIdSource({ time: 0, at: cursor(1, 1) } as ApplyContext, random);
    expect(bytes).not.toHaveBeenCalled();
    expect(id()).not.toBe(id());
    expect(bytes).toHaveBeenCalledOnce();
  });

  it('differ when a restored group passes the same time and index again', () => {
    expect(sourceAt(1000, 5, 1)()).not.toBe(sourceAt(1000, 5, 2)());
  });
});
