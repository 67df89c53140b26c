import { type ChildProcess, spawn } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { dnsmasqPath } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';

/** A dnsmasq on loopback that serves the domain `test`, in which `host.test` is 127.0.0.1. */
export class DnsServer {
  readonly port: number;
  #process: ChildProcess | null = null;

  constructor(port: number) {
    this.port = port;
  }

  /** Restarts the server with these records, given as dnsmasq flags. Resolves when it answers. */
  async serve(records: readonly string[]): Promise<void> {
    await this.stop();
    const flags = `-k -C /dev/null --no-resolv --no-hosts --bind-interfaces -a 127.0.0.1 -p ${this.port} --pid-file= --local=/test/`;
    this.#process = spawn(dnsmasqPath() ?? 'dnsmasq', [
      ...flags.split(' '),
      '--host-record=host.test,127.0.0.1',
      ...records,
    ]);
    const resolver = new Resolver({ timeout: 200, tries: 1 });
    resolver.setServers([`127.0.0.1:${this.port}`]);
    await until(
      'dnsmasq answers',
      async () => (await resolver.resolve4('host.test').catch(() => [])).length > 0,
    );
  }

  /** Restarts the server with one SRV record of `service` for each port of `host.test`. */
  servePorts(service: string, ports: readonly (number | string)[]): Promise<void> {
    return this.serve(ports.map((port) => `--srv-host=${service},host.test,${port}`));
  }

  async stop(): Promise<void> {
    const running = this.#process;
    this.#process = null;
    if (running?.kill()) await once(running, 'exit');
  }
}
