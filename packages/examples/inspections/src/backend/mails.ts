/**
 * The handlers of the mail jobs. A job runs at least once, so a crash can repeat a mail. Its
 * Message-ID comes from the job's key, by which mail programs can recognise the copy.
 */
import { enqueue, runReport, type Handler, type ScheduledRun } from '@oxbow/sdk/backend';
import type { Replica } from '@oxbow/sdk/node';
import type { SendMailOptions } from 'nodemailer';
import type { Inspections } from '../model/app.js';
import { monthOf, today } from '../model/days.js';
import { inspectionLink } from '../model/links.js';
import { noteOf } from '../model/notes.js';
import { MAIL_JOBS, membersSpaceOf, organisationSpace, SITES } from '../model/spaces.js';
import { faultsOf } from '../model/tables.js';
import { byManager, NONE, sum } from '../model/tally.js';

export interface Post {
  readonly transport: { sendMail(mail: SendMailOptions): Promise<unknown> };
  addressOf(user: string): Promise<string | undefined>;
  /** The address of the page, for links. */
  readonly pageUrl: string;
}

/** The arguments of the job `mail`. */
type Mail = { readonly user: string; readonly subject: string; readonly text: string };

/**
 * The arguments of the job `failure`. They are only keys: a copy of the notes in the space of the
 * jobs would stay when the month is deleted.
 */
export type Failure = Readonly<Record<'user' | 'space' | 'inspection', string>>;

async function send(post: Post, { user, subject, text }: Mail, key: string): Promise<void> {
  const to = await post.addressOf(user);
  if (to === undefined) throw new Error(`The user ${user} has no account.`);
  await post.transport.sendMail({
    from: 'Inspections <no-reply@inspections.example>', to, subject, text,
    messageId: `<${key}@inspections.example>`,
  });
}

export const mailHandlers = (
  replica: Replica<Inspections>, post: Post,
): Record<string, Handler> => ({
  mail: (mail: Mail, { key }) => send(post, mail, key),

  async failure({ user, space, inspection: id }: Failure, { key, signal }) {
    const found = await replica.read([space, membersSpaceOf(space)], (tx) => {
      const inspection = tx.in(space).inspection.get(id);
      const own = tx.in(membersSpaceOf(space));
      const site = inspection && own.site.get(inspection.site);
      // While the job waited, the month may have been deleted, or the manager removed.
      if (inspection === undefined || site === undefined || !own.member.has(user)) return undefined;
      const faults = faultsOf(tx.in(space), id)
        .map((fault) => ({ question: fault.question, note: noteOf(tx.in(space), fault) }));
      return { inspection, site, faults };
    }, { signal });
    if (found === undefined) return;
    const { inspection, site, faults } = found;
    const lists = organisationSpace(site.organisation);
    const checklist = await replica.read(
      [lists], (tx) => tx.in(lists).checklist.get(inspection.checklist), { signal },
    );
    const text = [
      `The inspection of ${inspection.due} has found:`,
      ...faults.map(({ question, note }) =>
        `${question + 1}. ${checklist?.questions[question] ?? 'Question'}\nFault: ${note || 'no note'}`),
      `Open the inspection:\n${post.pageUrl}${inspectionLink(inspection)}`,
    ].join('\n\n');
    await send(post, { user, subject: `Failed: ${inspection.title} at ${site.name}`, text }, key);
  },

  // Each manager gets a job of their own, so that one full mailbox repeats no other mail.
  async night({ at }: ScheduledRun, { key, signal }) {
    const day = today(new Date(at));
    const { values } = await runReport(replica, 'bySite', { spaces: SITES, signal });
    await replica.transact([MAIL_JOBS], { id: key, signal }, (tx) => {
      for (const [user, tallies] of byManager(values)) {
        const { passed, failed, open } = [...tallies.values()]
          .reduce((all, tally) => sum(all, tally[monthOf(day)]), NONE);
        const text = [
          'This month at your sites:', '', `Passed: ${passed}`, `Failed: ${failed}`, `Open: ${open}`,
        ].join('\n');
        const mail: Mail = { user, subject: `Summary of ${day}`, text };
        enqueue(tx.in(MAIL_JOBS), 'mail', mail);
      }
    });
  },
});
