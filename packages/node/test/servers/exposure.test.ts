import { describe, expect, it } from 'vitest';
import { Access } from '../../src/servers/access.ts';
import { exposureWarning } from '../../src/servers/node-servers.ts';

const port = (flag: string, boundTo: string) => ({ flag, given: `${boundTo}:1`, boundTo });
const open = new Access();

describe('ports without a password', () => {
  it('that other machines can reach are reported, with what to do', () => {
    const ports = [port('--resp', '0.0.0.0'), port('--http', '::')];
    expect(exposureWarning(ports, open)).toMatch(
      /^anyone who can reach --resp 0.0.0.0:1 or --http :::1 can read and change all data: .*--password-file/,
    );
    expect(exposureWarning([port('--resp', '10.0.0.1'), port('--http', '127.0.0.1')], open)).toMatch(
      /^anyone who can reach --resp 10.0.0.1:1 can/,
    );
  });

  it('are not reported on loopback, in protected mode, or with a password', () => {
    expect(exposureWarning([port('--resp', '127.0.0.1'), port('--http', '::1')], open)).toBeNull();
    expect(exposureWarning([port('--resp', '0.0.0.0')], new Access([], true))).toBeNull();
    expect(exposureWarning([port('--resp', '0.0.0.0')], new Access(['secret']))).toBeNull();
  });
});
