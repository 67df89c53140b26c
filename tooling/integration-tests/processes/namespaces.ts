import { spawnSync } from 'node:child_process';

/** The burst must be larger than a packet, or no packet would pass a throttled link. */
const BURST_BYTES = 3_000;
const PREFIX = 'smalti';
const undisposed = new Set<Namespaces>();
process.once('exit', () => {
  for (const each of undisposed) each[Symbol.dispose]();
});

/**
 * Network namespaces on one bridge, each with one address. This process reaches all of them through the
 * bridge. A cut link drops packets silently, like a broken cable, and sends no reset.
 */
export class Namespaces implements Disposable {
  readonly #count: number;
  readonly #tag: string;
  readonly #subnet: string;

  constructor(count: number) {
    removeOrphans();
    this.#count = count;
    this.#subnet = findFreeSubnet();
    this.#tag = `${process.pid}-${this.#subnet.split('.')[2]}`;
    undisposed.add(this);
    try {
      this.#createNetwork();
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /** Returns the name of namespace `i`, counted from 0. */
  name(i: number): string {
    return `${PREFIX}-${this.#tag}-${i}`;
  }

  address(i: number): string {
    return `${this.#subnet}.${i + 1}`;
  }

  /** Drops packets from `from` to `to`. The reverse direction is unaffected. */
  cut(from: number, to: number): void {
    ip('-n', this.name(from), 'route', 'replace', 'blackhole', `${this.address(to)}/32`);
  }

  /** Restores the link from `from` to `to`, which must have been cut. */
  restore(from: number, to: number): void {
    ip('-n', this.name(from), 'route', 'del', 'blackhole', `${this.address(to)}/32`);
  }

  /** Limits the bandwidth to a node. Null removes the limit. */
  throttle(to: number, bytesPerSecond: number | null): void {
    const device = this.#vethName(to);
    if (bytesPerSecond === null) runCommand('tc', 'qdisc', 'del', 'dev', device, 'root');
    else {
      const rate = `${8 * bytesPerSecond}bit`;
      const limits = ['rate', rate, 'burst', String(BURST_BYTES), 'latency', '2s'];
      runCommand('tc', 'qdisc', 'replace', 'dev', device, 'root', 'tbf', ...limits);
    }
  }

  /** Restores all links. */
  heal(): void {
    for (let i = 0; i < this.#count; i++) {
      ip('-n', this.name(i), 'route', 'flush', 'type', 'blackhole');
    }
  }

  #createNetwork(): void {
    const bridge = this.#bridgeName;
    ip('link', 'add', bridge, 'type', 'bridge');
    ip('addr', 'add', `${this.#subnet}.254/24`, 'dev', bridge);
    ip('link', 'set', bridge, 'up');
    for (let i = 0; i < this.#count; i++) {
      const name = this.name(i);
      const veth = this.#vethName(i);
      ip('netns', 'add', name);
      ip('link', 'add', veth, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name);
      ip('link', 'set', veth, 'master', bridge, 'up');
      ip('-n', name, 'addr', 'add', `${this.address(i)}/24`, 'dev', 'eth0');
      ip('-n', name, 'link', 'set', 'eth0', 'up');
      ip('-n', name, 'link', 'set', 'lo', 'up');
    }
  }

  /** Returns the end of the veth pair that is outside the namespace. */
  #vethName(i: number): string {
    return `sv${this.#tag}.${i}`;
  }

  /** The name of the bridge. A network interface name has at most fifteen characters. */
  get #bridgeName(): string {
    return `sb${this.#tag}`;
  }

  [Symbol.dispose](): void {
    undisposed.delete(this);
    for (let i = 0; i < this.#count; i++) tryIp('netns', 'del', this.name(i));
    tryIp('link', 'del', this.#bridgeName);
  }
}

/**
 * Removes the namespaces and bridges that earlier processes left behind when they died without cleaning up.
 */
function removeOrphans(): void {
  const listed = (...args: string[]): string[] =>
    (spawnSync('ip', args, { encoding: 'utf8' }).stdout ?? '').split('\n');
  for (const line of listed('netns', 'list')) {
    const [, name = '', pid] = /^(smalti-(\d+)-\d+-\d+)/.exec(line) ?? [];
    if (pid !== undefined && !isRunning(Number(pid))) tryIp('netns', 'del', name);
  }
  for (const line of listed('-o', 'link', 'show', 'type', 'bridge')) {
    const [, name = '', pid] = /^\d+: (sb(\d+)-\d+):/.exec(line) ?? [];
    if (pid !== undefined && !isRunning(Number(pid))) tryIp('link', 'del', name);
  }
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** Returns the first three octets of a subnet in which this machine has no address. */
function findFreeSubnet(): string {
  const taken = spawnSync('ip', ['-o', '-4', 'addr'], { encoding: 'utf8' }).stdout;
  for (;;) {
    const net = `10.213.${Math.floor(Math.random() * 256)}`;
    if (!taken.includes(`${net}.`)) return net;
  }
}

function tryIp(...args: string[]): void {
  spawnSync('ip', args, { stdio: 'ignore' });
}

function ip(...args: string[]): void {
  runCommand('ip', ...args);
}

function runCommand(command: string, ...args: string[]): void {
  const { status, stderr } = spawnSync(command, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} ${args.join(' ')}: ${stderr.trim()}`);
}
