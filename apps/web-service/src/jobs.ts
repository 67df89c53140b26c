/** The background work of the service. Every replica runs it, and Smalti gives each job to one replica. */
import { setTimeout } from 'node:timers/promises';
import type { Collections, Job, WorkQueue } from 'smalti';

interface Mail {
  readonly to: string;
  readonly subject: string;
}

/** When a replica dies, another replica takes over its jobs after this many milliseconds. */
const leaseMs = 3_000;

export function mailQueue(smalti: Collections): WorkQueue<Mail> {
  return smalti.queue<Mail>('mails', { attempts: 5, leaseMs });
}

/** Sends mails and writes the reports. Resolves when Smalti closes. */
export async function runJobs(smalti: Collections, reportCron: string): Promise<void> {
  const mails = mailQueue(smalti);
  await Promise.all([
    mails.work(sendMail, { concurrency: 10 }),
    smalti.schedule('report', reportCron, { leaseMs }, async (job) => {
      const subject = `Report of ${job.value.scheduledAt.toISOString()}`;
      // The mail is enqueued and the cron job is acknowledged in one transaction, so no crash can enqueue the
      // mail twice.
      await smalti.transaction((tx) => {
        tx.on(mails).put({ to: 'admin@example.com', subject });
        tx.done(job);
      });
    }),
  ]);
}

/**
 * Stands in for a mail provider. A job runs at least once, so give the provider `id` as its idempotency key.
 */
async function sendMail({ id, value, signal }: Job<Mail>): Promise<void> {
  console.log(`sending mail ${id} to ${value.to}`);
  await setTimeout(500, undefined, { signal });
  console.log(`sent mail ${id} to ${value.to}: ${value.subject}`);
}
