import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { OwnAddress } from '../src/own-address.ts';

it("keeps the machine's last addresses while no file descriptor is free", () => {
  const networkInterfaces = vi.spyOn(os, 'networkInterfaces');
  syncBuiltinESMExports();
  onTestFinished(() => {
    networkInterfaces.mockRestore();
    syncBuiltinESMExports();
  });
  const own = new OwnAddress();
  own.listen({ host: '0.0.0.0', port: 9001 });
  own.connected('192.0.2.1', true);
  networkInterfaces.mockReturnValue({ eth0: [{ address: '192.0.2.1' } as os.NetworkInterfaceInfo] });
  expect(own.hasMovedFrom('192.0.2.2:9001')).toBe(true);
  networkInterfaces.mockImplementation(() => {
    throw new Error('EMFILE');
  });
  expect(own.hasMovedFrom('192.0.2.2:9001')).toBe(true);
});
