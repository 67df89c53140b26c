import type { App } from '../app.ts';
import type { Workload } from '../plan.ts';

interface Message {
  readonly from: string;
  readonly isMember: boolean;
  readonly number: number;
}

/** Publishes numbered messages, and subscribes to them in every process. */
export const workload: Workload = {
  situations: ['call receive'],
  create({ world }) {
    let lastNumber = 0;
    const topicOf = ({ smalti }: App) => smalti.topic<Message>('news');
    const publish = (app: App) =>
      topicOf(app).publish({ from: app.id, isMember: app.isMember, number: ++lastNumber });
    /** The number of the newest message that each subscriber has received. */
    const newest = new Map<App, number>();
    const receive = async (app: App): Promise<void> => {
      const seen = new Set<number>();
      const last = new Map<string, number>();
      const subscription = await topicOf(app).subscribe({ signal: app.signal });
      newest.set(app, 0);
      for await (const event of subscription) {
        if (event.type !== 'message') continue;
        const { from, isMember, number } = event.value;
        if (seen.has(number) || (isMember && number < (last.get(from) ?? 0)))
          world.fail(
            'topics-keep-order',
            `${app.id} got message ${number} of ${from} after ${last.get(from)}`,
          );
        seen.add(number);
        last.set(from, number);
        newest.set(app, number);
        world.count('call receive');
      }
    };
    return {
      run: (app) => Promise.all([receive(app), app.loop(500, () => publish(app))]),
      async check(app) {
        const first = lastNumber + 1;
        await world.eventually('members-recover', 30_000, async () => {
          await publish(app);
          const [deaf] = [...newest].find(([{ isAlive }, number]) => isAlive && number < first) ?? [];
          return deaf === undefined ? null : `the subscriber on ${deaf.id} receives no messages`;
        });
      },
    };
  },
};
