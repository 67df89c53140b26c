import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import { http } from '../http.ts';
import { Namespaces } from '../namespaces.ts';
import type { Container, StatefulSetManifest } from './manifests.ts';
import { podman, run } from './podman.ts';

/** The total number of pods that can be started. Each gets an unused address. */
const MAX_PODS = 16;
const READY_TIMEOUT_MS = 60_000;

interface Pod {
  readonly id: string;
  readonly address: string;
  readonly resp: string;
  alive: boolean;
}

/**
 * Runs the pods of a StatefulSet as kubelets do: each keeps its name and volume, and gets a new address at
 * every start.
 */
export class Pods implements AsyncDisposable {
  readonly #statefulSet: StatefulSetManifest;
  readonly #image: string;
  readonly #namespaces = new Namespaces(MAX_PODS);
  readonly #directory = mkdtempSync(join(tmpdir(), 'smalti-pods-'));
  readonly #pods = new Map<string, Pod>();
  #startedCount = 0;

  /** @param secrets the contents of the secret volume, by file name. */
  constructor(set: StatefulSetManifest, image: string, secrets: Readonly<Record<string, string>>) {
    this.#statefulSet = set;
    this.#image = image;
    const [volume] = set.spec.template.spec.volumes;
    const key = join(this.#directory, volume?.name ?? '');
    mkdirSync(key, { mode: 0o755 });
    for (const [name, text] of Object.entries(secrets)) {
      writeFileSync(join(key, name), text);
      this.#chownToGroup(join(key, name), volume?.secret?.defaultMode ?? 0);
    }
    writeFileSync(this.#hostsFile, '');
  }

  /** The pods that clients may use. */
  get nodes(): readonly Pod[] {
    return [...this.#pods.values()];
  }

  /** Returns the first `count` pod names. */
  ids(count = this.#statefulSet.spec.replicas): readonly string[] {
    return Array.from({ length: count }, (_, i) => `${this.#statefulSet.metadata.name}-${i}`);
  }

  /** Starts pods, all at once, and resolves when they are ready. */
  async start(ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#start(id)));
    await Promise.all(ids.map((id) => this.#untilReady(id)));
  }

  /** Stops pods concurrently and returns their exit codes. */
  stop(ids: readonly string[]): Promise<readonly number[]> {
    return Promise.all(ids.map((id) => this.#stop(id)));
  }

  /** Performs a rolling update, last pod first, waiting until each is ready. Returns the exit codes. */
  async restartAll(): Promise<readonly number[]> {
    const codes: number[] = [];
    for (const id of [...this.#pods.keys()].reverse()) {
      codes.push(...(await this.stop([id])));
      await this.start([id]);
    }
    return codes;
  }

  /** Returns a pod's log output. */
  logs(id: string): Promise<string> {
    return run('sh', ['-c', 'podman logs "$0" 2>&1', this.#containerName(id)]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of this.#pods.keys()) await podman('rm', '--force', '--time=0', this.#containerName(id));
    this.#namespaces[Symbol.dispose]();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  get #container(): Container {
    return this.#statefulSet.spec.template.spec.containers[0];
  }

  /** The hosts file, which stands in for the cluster's DNS. */
  get #hostsFile(): string {
    return join(this.#directory, 'hosts');
  }

  #containerName(id: string): string {
    return `${this.#directory.split('-').at(-1)}-${id}`;
  }

  async #start(id: string): Promise<void> {
    const place = this.#startedCount++;
    const address = this.#namespaces.address(place);
    const ports = this.#container.ports.map(({ containerPort }) => containerPort);
    this.#pods.set(id, { id, address, resp: `${address}:${ports[0]}`, alive: true });
    const { serviceName } = this.#statefulSet.spec;
    const lines = this.nodes.map((pod) => `${pod.address} ${pod.id}.${serviceName} ${pod.id}`);
    // Write in place, because the pods have this file mounted.
    writeFileSync(this.#hostsFile, ['127.0.0.1 localhost', ...lines, ''].join('\n'));
    const { command, args } = this.#container;
    await podman(
      ...['run', '--detach', '--replace', `--name=${this.#containerName(id)}`, `--hostname=${id}`],
      ...[`--network=ns:/run/netns/${this.#namespaces.name(place)}`, '--no-hosts'],
      ...[`--volume=${this.#hostsFile}:/etc/hosts:ro`, ...this.#volumeFlags(id), ...this.#securityFlags()],
      ...this.#container.env.map(({ name }) => `--env=${name}=${name === 'POD_IPS' ? address : id}`),
      // This variable stands in for the secret `smalti-env`.
      '--env=SMALTI_ALLOW_ANONYMOUS=true',
      ...[`--entrypoint=${JSON.stringify(command)}`, this.#image, ...args],
    );
  }

  #volumeFlags(id: string): string[] {
    const { fsGroup } = this.#statefulSet.spec.template.spec.securityContext;
    return this.#container.volumeMounts.map(({ name, mountPath, readOnly = false }) => {
      const isShared = this.#statefulSet.spec.template.spec.volumes.some(
        (volume) => volume.name === name && volume.secret,
      );
      const folder = join(this.#directory, isShared ? name : `${name}-${id}`);
      if (!isShared && mkdirSync(folder, { recursive: true }) !== undefined) {
        chownSync(folder, 0, fsGroup);
        chmodSync(folder, 0o2775);
      }
      return `--volume=${folder}:${mountPath}:${readOnly ? 'ro' : 'rw'}`;
    });
  }

  #securityFlags(): string[] {
    const { runAsUser, runAsGroup } = this.#statefulSet.spec.template.spec.securityContext;
    const memory = this.#container.resources.limits.memory.replace('Gi', 'g').replace('Mi', 'm');
    return [
      ...[`--user=${runAsUser}:${runAsGroup}`, '--read-only', '--read-only-tmpfs=false'],
      ...['--cap-drop=all', '--security-opt=no-new-privileges', `--memory=${memory}`],
    ];
  }

  async #untilReady(id: string): Promise<void> {
    const { path, port } = this.#container.readinessProbe.httpGet;
    const probe = async (): Promise<boolean> => {
      const { status, body } = await http(`${this.#pods.get(id)?.address}:${port}`, path);
      if (status !== 200) throw new Error(body);
      return true;
    };
    try {
      await until(`${id} is ready`, probe, READY_TIMEOUT_MS);
    } catch (error) {
      throw new Error(`${(error as Error).message}; it said: ${await this.logs(id)}`);
    }
  }

  async #stop(id: string): Promise<number> {
    const name = this.#containerName(id);
    const pod = this.#pods.get(id);
    // Stop routing new clients to the pod.
    if (pod !== undefined) pod.alive = false;
    await podman('exec', name, ...this.#container.lifecycle.preStop.exec.command);
    await podman(
      'stop',
      `--time=${this.#statefulSet.spec.template.spec.terminationGracePeriodSeconds}`,
      name,
    );
    return Number(await podman('inspect', '--format={{.State.ExitCode}}', name));
  }

  #chownToGroup(file: string, mode: number): void {
    chownSync(file, 0, this.#statefulSet.spec.template.spec.securityContext.fsGroup);
    chmodSync(file, mode);
  }
}
