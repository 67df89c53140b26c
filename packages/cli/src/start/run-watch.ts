import { relative } from 'node:path';
import type { Clock } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';
import { type ImportedFile, stampOf } from '../local-cluster/import-reports.ts';
import type { WatchSettings } from '../settings/start-settings.ts';
import { ExitCode, errorLine, type Output } from '../terminal/output.ts';
import { FileWatcher } from './file-watcher.ts';
import { launchCluster, onStopSignal, type RunningCluster } from './run-start.ts';
import type { ClusterSettings } from './supervisor.ts';
import { startTrial, type Trial } from './trial-load.ts';

/**
 * A restart kills the nodes after this time, which is safe. Without that limit, each restart
 * would wait for slow actions, and for the leader's transfer to a peer that is stopping too.
 */
const RESTART_GRACE_MS = 250;

/** The processes, files and time that a {@link WatchLoop} uses. */
export interface WatchDeps {
  startTrial(onImport: (file: ImportedFile) => void): Trial;
  launchCluster(settings: ClusterSettings): RunningCluster;
  stampOf(path: string): string;
  readonly clock: Clock;
}

/**
 * Runs a group on this machine, and restarts it after each edit, until it is asked to stop.
 * @param program the command that started this program: the interpreter, its options and the script.
 * @param args the arguments of that command.
 * @throws SmaltiError `STORAGE_*`, `ADDRESS_IN_USE`, `BAD_OPTION`, before any node has started.
 */
export async function runWatch(
  { config }: WatchSettings,
  program: readonly string[],
  args: readonly string[],
  output: Output,
): Promise<number> {
  const command = [...program, ...args.filter((arg) => arg !== '--watch')];
  const loop = new WatchLoop(config, output, {
    startTrial: (onImport) => startTrial(command, onImport),
    launchCluster: (settings) => launchCluster(settings, program, output),
    stampOf,
    clock: nodeClock,
  });
  onStopSignal(() => loop.stop());
  await loop.run();
  return ExitCode.done;
}

/** Loads the application after each edit, and replaces the nodes if it loads. */
export class WatchLoop {
  readonly #config: string;
  readonly #output: Output;
  readonly #deps: WatchDeps;
  #resolveStopped: (value: null) => void = () => {};
  readonly #stopped = new Promise<null>((resolve) => {
    this.#resolveStopped = resolve;
  });
  /** The reason why the first cluster could not be launched. */
  #failure: unknown;
  #isStopped = false;
  /** The files that the application has imported since the last edit. */
  #files: FileWatcher | undefined;
  /** The cluster whose nodes run, if any. Its `ended` never rejects. */
  #cluster: RunningCluster | null = null;
  #isFirstLaunch = true;

  /** @param config the absolute path of the config module, which may not exist yet. */
  constructor(config: string, output: Output, deps: WatchDeps) {
    this.#config = config;
    this.#output = output;
    this.#deps = deps;
  }

  /** Runs until `stop` is called, and returns once no child process is left. */
  async run(): Promise<void> {
    this.#output.out(`watching ${showPath(this.#config)} and its imports\n`);
    while (!this.#isStopped) {
      const files = new FileWatcher(this.#deps.clock, this.#deps.stampOf);
      this.#files = files;
      files.add({ path: this.#config, stamp: this.#deps.stampOf(this.#config) });
      const interrupted = Promise.race([this.#stopped, files.edited]);
      await this.#reload(files, interrupted);
      const edited = await interrupted;
      files.close();
      if (edited !== null) this.#output.out(`changed  ${edited.map(showPath).join(' ')}\n`);
    }
    await this.#cluster?.ended;
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Stops the nodes and ends the loop. A later call kills the nodes that are still shutting down. */
  stop(): void {
    this.#isStopped = true;
    this.#cluster?.stop();
    this.#resolveStopped(null);
  }

  /** Gives up at the next edit or at a stop, since an application can hang while it loads. */
  async #reload(files: FileWatcher, interrupted: Promise<unknown>): Promise<void> {
    const trial = this.#deps.startTrial((file) => files.add(file));
    void interrupted.then(trial.kill);
    const result = await trial.result;
    const isOutdated = (): boolean => this.#isStopped || files.hasChanges;
    if (isOutdated()) return;
    if (typeof result === 'string') {
      this.#output.error(result);
      this.#printWaiting();
      return;
    }
    const previous = this.#cluster;
    previous?.stop(RESTART_GRACE_MS);
    await previous?.ended;
    if (!isOutdated()) this.#launch(result);
  }

  #launch(settings: ClusterSettings): void {
    const isFirst = this.#isFirstLaunch;
    this.#isFirstLaunch = false;
    const cluster = this.#deps.launchCluster({
      ...settings,
      fresh: settings.fresh && isFirst,
      onImport: (file) => this.#files?.add(file),
    });
    const ended = cluster.ended
      .catch((error: unknown) => {
        // No edit frees a port or a directory, but a later failure is no reason to end the user's session.
        if (isFirst) {
          this.#failure = error;
          this.stop();
        } else this.#output.error(errorLine(error));
        return ExitCode.failed;
      })
      .then((code) => {
        this.#cluster = null;
        if (code !== ExitCode.done && !this.#isStopped) this.#printWaiting();
        return code;
      });
    this.#cluster = { ended, stop: cluster.stop };
  }

  #printWaiting(): void {
    const nodes = this.#cluster === null ? 'no node is running' : 'the nodes keep running the previous code';
    this.#output.out(`waiting for an edit; ${nodes}\n`);
  }
}

function showPath(path: string): string {
  const short = relative('', path);
  return short.startsWith('..') ? path : short;
}
