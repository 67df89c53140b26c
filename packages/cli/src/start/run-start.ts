import { declaredMachine, type StartSettings } from '@smalti/node/internal';
import { writeMarker } from '../local-cluster/marker.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { takeOverSignals } from '../terminal/startup-signals.ts';
import { prepare } from './prepare.ts';
import { Supervisor } from './supervisor.ts';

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
  const machineName = settings.machine && (await declaredMachine(settings.machine)).name;
  let isStopped = false;
  let stop = (): void => {
    isStopped = true;
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop());
  takeOverSignals();
  const { layout, made, cluster: known, kept, release } = await prepare(settings);
  if (isStopped) {
    await release();
    return ExitCode.done;
  }
  for (const name of kept) output.out(`kept ${name}, which smalti start did not create\n`);
  const what = made ? 'a new group' : 'the group';
  output.out(
    `starting ${what} of ${layout.nodes.length} in ${layout.directory}; logs are in n1.log and so on\n`,
  );
  const remember = (clusterId: string): void => {
    const marker = { nodes: layout.nodes.length, cluster: clusterId, basePort: settings.basePort };
    writeMarker(layout.directory, marker).catch((error: unknown) => {
      output.error(`smalti: could not record the cluster id: ${String(error)}\n`);
    });
  };
  const supervisor = new Supervisor(layout, { ...settings, machineName }, program, output, known, remember);
  stop = () => supervisor.stop();
  const code = await supervisor.run();
  await release();
  return code;
}
