import { declaredMachine, type StartSettings } from '@smalti/node/internal';
import { writeMarker } from '../local-cluster/marker.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { takeOverSignals } from '../terminal/startup-signals.ts';
import { prepare } from './prepare.ts';
import { type ClusterSettings, Supervisor } from './supervisor.ts';
import { watchWaitingCallers } from './waiting-callers.ts';

/** A group on this machine. */
export interface RunningCluster {
  /**
   * Resolves with the exit code once all nodes have exited and the directory is released.
   * @throws SmaltiError `STORAGE_*`, `ADDRESS_IN_USE`, `BAD_OPTION`, before any node has started.
   */
  readonly ended: Promise<number>;
  /** See {@link Supervisor.stop}. */
  stop(graceMs?: number): void;
}

/**
 * Runs a group on this machine until it is asked to stop. Returns the exit code.
 * @param program the command that started this program: the interpreter, its options and the script.
 * @throws SmaltiError `STORAGE_*`, `ADDRESS_IN_USE`, `BAD_OPTION`, before any node has started.
 */
export async function runStart(
  settings: StartSettings,
  program: readonly string[],
  output: Output,
): Promise<number> {
  const loaded = await clusterSettings(settings);
  let cluster: RunningCluster | undefined;
  let isStopped = false;
  onStopSignal(() => {
    isStopped = true;
    cluster?.stop();
  });
  if (isStopped) return ExitCode.done;
  cluster = launchCluster(loaded, program, output);
  return await cluster.ended;
}

/** Replaces the machine with its name, which leaves plain data. */
export async function clusterSettings({ machine, ...rest }: StartSettings): Promise<ClusterSettings> {
  return { ...rest, machineName: machine && (await declaredMachine(machine)).name };
}

/**
 * Calls `stop` for each signal that asks this process to stop, or if a signal has only reached its caller.
 */
export function onStopSignal(stop: () => void): void {
  const unwatch = watchWaitingCallers(stop);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      // The same signal may end the caller, and a second `stop` would kill the nodes.
      unwatch();
      stop();
    });
  }
  takeOverSignals();
}

/** Prepares the directory, and starts the nodes. */
export function launchCluster(
  settings: ClusterSettings,
  program: readonly string[],
  output: Output,
): RunningCluster {
  let supervisor: Supervisor | undefined;
  let isStopped = false;
  const run = async (): Promise<number> => {
    const { layout, made, cluster: known, kept, release } = await prepare(settings);
    let markerWritten: Promise<void> | undefined;
    try {
      if (isStopped) return ExitCode.done;
      for (const name of kept) output.out(`kept ${name}, which smalti start did not create\n`);
      const what = made ? 'a new group' : 'the group';
      output.out(
        `starting ${what} of ${layout.nodes.length} in ${layout.directory}; logs are in n1.log and so on\n`,
      );
      const remember = (clusterId: string): void => {
        const marker = { nodes: layout.nodes.length, cluster: clusterId, basePort: settings.basePort };
        markerWritten = writeMarker(layout.directory, marker).catch((error: unknown) => {
          output.error(`smalti: could not record the cluster id: ${String(error)}\n`);
        });
      };
      supervisor = new Supervisor(layout, settings, program, output, known, remember);
      return await supervisor.run();
    } finally {
      await markerWritten;
      await release();
    }
  };
  return {
    ended: run(),
    stop(graceMs) {
      isStopped = true;
      supervisor?.stop(graceMs);
    },
  };
}
