import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { dnsmasqPath } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { http } from '../http.ts';
import { Namespaces } from '../namespaces.ts';
import type { Container, StatefulSetManifest } from './manifests.ts';

const SMALTI_BIN = join(import.meta.dirname, '../../../../packages/smalti/bin/smalti.js');
const DOMAIN = 'default.svc.cluster.local';
/**
 * The resolver settings that a kubelet writes into a pod. A real kubelet uses the address of the cluster's
 * DNS server.
 */
const RESOLV_CONF = `nameserver 127.0.0.1\nsearch ${DOMAIN} svc.cluster.local cluster.local\noptions ndots:5\n`;
const DNSMASQ_FLAGS =
  '-k -C /dev/null --no-resolv --no-hosts -z -a 127.0.0.1 -u root --pid-file= --local=/#/';
const READY_TIMEOUT_MS = 60_000;

interface Pod {
  readonly address: string;
  readonly node: ChildProcess;
  readonly dns: ChildProcess;
  readonly exited: Promise<unknown[]>;
  output: string;
}

/** The password in the secret `smalti-env`. */
export const POD_PASSWORD = 'the password of the pods';

/**
 * Runs the pods of a StatefulSet as local processes, without an image. Each pod gets a new network namespace
 * at every start. In that namespace, a DNS server on loopback serves the records of the headless service. The
 * volumes are folders, and their paths replace the mount paths in the arguments.
 */
export class LocalPods implements AsyncDisposable {
  /** The addresses that pods get, in the order of their starts. */
  readonly addresses: readonly string[];
  readonly #statefulSet: StatefulSetManifest;
  readonly #namespaces: Namespaces;
  readonly #directory = mkdtempSync(join(tmpdir(), 'smalti-pods-'));
  readonly #pods = new Map<string, Pod>();
  #startedCount = 0;

  /**
   * @param starts the total number of pod starts.
   * @param secrets the contents of the secret volume, by file name.
   */
  constructor(set: StatefulSetManifest, starts: number, secrets: Readonly<Record<string, string>>) {
    this.#statefulSet = set;
    this.#namespaces = new Namespaces(starts);
    this.addresses = Array.from({ length: starts }, (_, place) => this.#namespaces.address(place));
    for (const folder of ['key', 'bin']) mkdirSync(this.#path(folder));
    for (const [name, text] of Object.entries(secrets))
      writeFileSync(this.#path(`key/${name}`), text, { mode: 0o400 });
    writeFileSync(this.#path('bin/smalti'), `#!/bin/sh\nexec node '${SMALTI_BIN}' "$@"\n`, { mode: 0o755 });
    writeFileSync(this.#path('resolv.conf'), RESOLV_CONF);
  }

  /** Starts a pod, and publishes its new address. Any pods started earlier must have passed a probe. */
  start(id: string): void {
    const place = this.#startedCount++;
    const address = this.#namespaces.address(place);
    const { serviceName } = this.#statefulSet.spec;
    const records = [...this.#pods, [id, { address }] as const].map(
      ([name, pod]) => `${pod.address} ${name}.${serviceName}.${DOMAIN}\n`,
    );
    writeFileSync(this.#path('hosts'), records.join(''));
    for (const { dns } of this.#pods.values()) dns.kill('SIGHUP');
    const inside = ['netns', 'exec', this.#namespaces.name(place)];
    const dns = spawn('ip', [
      ...inside,
      dnsmasqPath() ?? 'dnsmasq',
      ...DNSMASQ_FLAGS.split(' '),
      `--addn-hosts=${this.#path('hosts')}`,
    ]);
    // `ip netns exec` also creates a mount namespace, so the mount affects only this pod.
    const mount = ['sh', '-c', 'mount --bind "$0" /etc/resolv.conf && exec "$@"', this.#path('resolv.conf')];
    const node = spawn('ip', [...inside, ...mount, ...this.#buildCommand(id)], {
      env: this.#buildEnv(id, address),
    });
    const pod = { address, node, dns, exited: once(node, 'exit'), output: '' };
    for (const stream of [node.stdout, node.stderr]) {
      stream.on('data', (text) => {
        pod.output += text;
      });
    }
    this.#pods.set(id, pod);
  }

  /** Returns true if the probe succeeds now. */
  async passesProbe(id: string, probe: 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
    const { path, port } = this.#container[probe].httpGet;
    const answer = await http(`${this.#pods.get(id)?.address}:${port}`, path).catch(() => null);
    return answer?.status === 200;
  }

  async until(id: string, probe: 'livenessProbe' | 'readinessProbe'): Promise<void> {
    await until(`${id} passes its ${probe}`, () => this.passesProbe(id, probe), READY_TIMEOUT_MS).catch(
      (error: Error) => {
        throw new Error(`${error.message}; its output: ${this.#pods.get(id)?.output}`);
      },
    );
  }

  /**
   * Runs the `preStop` hook, sends SIGTERM, and returns the exit code. The pod is killed at the end of its
   * grace period.
   */
  async stop(id: string): Promise<unknown> {
    const { node, dns, exited } = this.#pods.get(id) as Pod;
    const graceMs = 1_000 * this.#statefulSet.spec.template.spec.terminationGracePeriodSeconds;
    const kill = setTimeout(() => node.kill('SIGKILL'), graceMs);
    const [hook = '', ...args] = this.#container.lifecycle.preStop.exec.command;
    await once(spawn(hook, args), 'exit');
    node.kill('SIGTERM');
    const [code] = await exited;
    clearTimeout(kill);
    dns.kill('SIGKILL');
    this.#pods.delete(id);
    return code;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { node, dns } of this.#pods.values()) for (const each of [node, dns]) each.kill('SIGKILL');
    await Promise.all([...this.#pods.values()].map(({ exited }) => exited));
    this.#namespaces[Symbol.dispose]();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  get #container(): Container {
    return this.#statefulSet.spec.template.spec.containers[0];
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }

  #buildCommand(id: string): string[] {
    const { command, args, volumeMounts } = this.#container;
    const folderOf = (path: string): string => {
      const mount = volumeMounts.find(({ mountPath }) => mountPath === path);
      if (mount === undefined) throw new Error(`no volume is mounted at ${path}`);
      return this.#path(mount.readOnly ? mount.name : `${mount.name}-${id}`);
    };
    // Outside a container, a node would survive the SIGKILL of its init.
    const withoutInit = command.slice(command.indexOf('--') + 1);
    return [...withoutInit, ...args.map((arg) => arg.replaceAll(/(?<==)\/\w+/g, folderOf))];
  }

  #buildEnv(id: string, address: string): Record<string, string | undefined> {
    const fields: Readonly<Record<string, string>> = { 'metadata.name': id, 'status.podIPs': address };
    const given = this.#container.env.map(({ name, valueFrom }) => [
      name,
      fields[valueFrom.fieldRef.fieldPath],
    ]);
    return {
      ...Object.fromEntries(given),
      SMALTI_PASSWORD: POD_PASSWORD,
      PATH: [this.#path('bin'), dirname(process.execPath), process.env.PATH].join(':'),
    };
  }
}
