import type { SmaltiClient } from 'smalti';
import type { TestClient, TestNode } from 'smalti/internal';
import { type App, formatError } from './app.ts';
import type { Cluster } from './cluster.ts';

/** This number of checks takes about a minute, in which a client can try each of five nodes twice. */
const MAX_STALE_CHECKS = 120;

/**
 * Gives one process of a client its route and its credential. Checks when the client is served, and when it
 * gives up.
 */
export function createProbe(cluster: Cluster, client: TestClient) {
  const [{ world, shape, credentials }, { id, host }] = [cluster, client];
  const [{ random, sim }, password] = [world, `${credentials.password}`];
  const untried: TestNode[] = [];
  let expiresAt = 0;
  /** When the client last had a node, or its ticket function threw. Refusals count from then. */
  let hopefulAt = sim.now;
  const route = (): string => {
    if (untried.length === 0) untried.push(...random.shuffle(cluster.durable));
    return (untried.pop() as TestNode).id;
  };
  const ticket = async (): Promise<string> => {
    const { issuer } = credentials;
    const delay = () => new Promise<void>((done) => host.process.post(random.below(8_000), 'issuer', done));
    if (issuer === 'down') hopefulAt = sim.now;
    if (issuer === 'down') throw new Error('the issuer is down');
    if (issuer === 'an error page') return '<html>502 Bad Gateway</html>';
    if (issuer === 'slow') await delay();
    if (issuer !== 'stale') expiresAt = Math.max(expiresAt, world.wallNow + random.pick([2_000, 10_000]));
    const text = `${id}@${expiresAt}`;
    return issuer === 'late' ? delay().then(() => text) : text;
  };
  const gaveUp = (error: unknown, minRefusedMs: number): void => {
    const [ms, reason] = [Math.round(sim.now - hopefulAt), formatError(error)];
    world.count('client gives up');
    if (shape.credential === undefined || !reason.startsWith('DENIED') || ms < minRefusedMs)
      world.fail('clients-keep-trying', `${id} has given up after ${ms} ms: ${reason}`);
  };
  const canServe = (node: TestNode): boolean => {
    if (!node.process?.member.online || node.host.process.paused || !world.isLinkHealthy(node.id, id))
      return false;
    if (shape.credential !== 'ticket') return credentials.passwordsOf(node.id).includes(password);
    return credentials.issuer === 'healthy' && node.host.wall.offset <= 0;
  };
  /** Watches a map into which the clients write the true time. */
  const run = (app: App): void => {
    const onlyWatches = app.isIdle;
    void (app.smalti as SmaltiClient).failed.then((error) => {
      gaveUp(error, 30_000);
      if (app.isOpen) void cluster.close(client).then(() => cluster.revive(client));
    });
    const times = app.probes.map('times');
    const staleChecks = { watch: 0, call: 0 };
    const served = (kind: 'watch' | 'call', at: number): void => {
      if (kind === 'call') cluster.lastProbeAt = at;
      if (world.wallNow - at < 10_000) staleChecks[kind] = 0;
      if (shape.credential === 'ticket' && at > expiresAt + cluster.maxClockErrorMs)
        world.fail('tickets-expire', `a ${kind} of ${id} was served ${at - expiresAt} ms after the expiry`);
    };
    const watch = async (): Promise<void> => {
      for await (const change of times.watch?.({ signal: app.signal }) ?? [])
        if (change.type === 'set') served('watch', change.value as number);
    };
    const call = (now: number) => times.set(id, now).then(() => served('call', now));
    void app.attempt(watch());
    if (!onlyWatches) void app.loop(1_000, () => call(world.wallNow));
    void app.loop(1_000, async () => {
      if (app.state === 'connected') hopefulAt = sim.now;
      const isDue = {
        watch: 'watch' in times && world.wallNow - cluster.lastProbeAt < 5_000,
        call: !onlyWatches,
      };
      for (const kind of ['watch', 'call'] as const) {
        staleChecks[kind] = isDue[kind] && cluster.durable.some(canServe) ? staleChecks[kind] + 1 : 0;
        if (staleChecks[kind] > MAX_STALE_CHECKS)
          world.fail('clients-move-on', `no ${kind} of ${id} is served, and its state is ${app.state}`);
      }
    });
  };
  const credential = shape.credential && (shape.credential === 'ticket' ? { ticket } : { password });
  return { options: credential, route, gaveUp, run };
}
