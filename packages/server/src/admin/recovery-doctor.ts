/** Puts the progress of a recovery into words, for `oxbow recovery` and the doctor. */
import type { RecoveryStatus } from '../group/parts/recovery-period.js';
import type { Finding } from './finding.js';

export interface RecoveryReport extends RecoveryStatus {
  /** True until the waiting period has ended. */
  readonly isWaiting: boolean;
  /** The nodes whose counts are missing, and which have not heard of an order. */
  readonly unanswered: readonly string[];
}

export function recoveryText(report: RecoveryReport): string {
  const { endsAt, isWaiting, returned, waiting, rejected } = report;
  if (endsAt === undefined) return 'There is no recovery, because this data was not restored or accepted with --recover.';
  const time = new Date(endsAt).toISOString().replace(/\.\d+/, '');
  return `Lost updates: ${returned} came back, ${waiting} wait, ${rejected} rejected. ` + (isWaiting
    ? `The waiting period ends at ${time}, or with \`oxbow recovery end\`.`
    : `The waiting period ended at ${time}.`);
}

export function recoveryFindings(report: RecoveryReport): Finding[] {
  if (!report.isWaiting && report.waiting === 0) return [];
  const level = report.waiting > 0 ? 'warning' : 'ok';
  return [{ level, code: 'recovering', message: recoveryText(report) }];
}
