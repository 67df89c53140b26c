import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';

/** Returns the bytes that all processes of this network namespace have sent over the loopback device. */
export function loopbackBytes(): number {
  return Number(/\blo:\s*(\d+)/.exec(readFileSync('/proc/net/dev', 'latin1'))?.[1]);
}

function runCommand(line: string): void {
  const [program = '', ...args] = line.split(' ');
  execFileSync(program, args);
}

/** Runs `work` while all connections share this rate. Null means no limit. */
async function withRate<T>(mbitPerSecond: number | null, work: () => Promise<T>): Promise<T> {
  if (mbitPerSecond === null) return work();
  // The burst must hold a packet, which has up to 64 KiB on this device.
  runCommand(`tc qdisc add dev lo root tbf rate ${mbitPerSecond}mbit burst 128kb latency 50ms`);
  try {
    return await work();
  } finally {
    runCommand('tc qdisc del dev lo root');
  }
}

/**
 * Brings up the loopback device, and returns the function that limits it.
 * @throws Error outside a new network namespace.
 */
export function openPrivateLoopback(): typeof withRate {
  // In a new namespace, even the loopback device is down.
  if (Object.keys(networkInterfaces()).length > 0) throw new Error('run this program with unshare --net');
  runCommand('ip link set lo up');
  return withRate;
}
