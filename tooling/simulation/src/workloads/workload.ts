import type { Settings } from '../world/settings.ts';
import type { World } from '../world/world.ts';
import type { Clients } from './clients.ts';

/** A kind of client activity. Each has its own file. */
export interface Workload {
  readonly name: string;
  /** If true, every run has this workload. Default false. */
  readonly always?: boolean;
  /**
   * The fraction of runs with this workload. It is drawn from a random source of its own, so the rest of a
   * plan is unaffected.
   */
  readonly share?: number;
  /** Selects the runs that may have this workload. Without this and `share`, they are chosen at random. */
  readonly onlyIf?: (settings: Settings) => boolean;
  /** Performs the activity once. */
  readonly act: (clients: Clients) => void;
  /** Runs once after the cluster has closed, while the run's limits still apply. */
  readonly finish?: (world: World) => Promise<void>;
  /** The range of the pause between two calls of `act`, in milliseconds. */
  readonly everyMs: readonly [min: number, max: number];
}

/** Repeats a workload until the clients stop. */
export function repeatWorkload(clients: Clients, { name, act, everyMs }: Workload): void {
  const { sim } = clients.world;
  const again = (): void => {
    sim.schedule(clients.random.between(...everyMs), name, () => {
      if (clients.stopped) return;
      act(clients);
      again();
    });
  };
  again();
}
