/** Puts the progress of a recovery into words, for `oxbow recovery` and the doctor. */
import type { RecoveryStatus } from '../group/parts/recovery-period.js';
import type { Finding } from './finding.js';

export interface RecoveryReport extends RecoveryStatus {
  /** True until the waiting period has ended. */
  readonly isWaiting: boolean;
  /** True while new work waits for that. */
  readonly holdsNewWork?: boolean;
  /** The nodes whose counts are missing, and which have not heard of a command. */
  readonly unanswered: readonly string[];
}

export function recoveryText(report: RecoveryReport): string {
  const { endsAt, isWaiting, returned, waiting, rejected } = report;
  if (endsAt === undefined) return 'There is no recovery, because this data was not restored or accepted with --recover.';
  const time = timeText(endsAt);
  const held = report.holdsNewWork === true ? ' New work is held until then.' : '';
  const rest = waiting > 0 ? ' The updates that still wait will run shortly, even if earlier work stays missing.' : '';
  const counts = `${returned} came back, ${waiting} wait, ${rejected} rejected`;
  return `Lost updates since the server started: ${counts}. ` + (isWaiting
    ? `The waiting period ends at ${time}, or with \`oxbow recovery end\`.${held}`
    : `The waiting period ended at ${time}.${rest}`);
}

/** Names are quoted, because they come from devices. */
export function recoveryDetails(report: RecoveryStatus): string[] {
  const { spaces, awaited, differences, changed, rejected, unverified } = report;
  const quoted = JSON.stringify;
  const lines = spaces.map(([space, count]) => `  ${count} wait in ${space}`);
  if (awaited.length > 0) lines.push('They wait for the work of:');
  for (const { space, user } of awaited) {
    lines.push(`  ${user === null ? 'an unknown author' : quoted(user)} in ${space}`);
  }
  if (differences.length > 0) {
    lines.push(`${changed} came back differently, and ${rejected} were rejected. Their authors get conflicts:`);
  }
  for (const { space, user, mutation, madeAt, rejected: code, changed: what } of differences) {
    const how = code === undefined ? `changed its ${what}` : `was rejected with ${quoted(code)}`;
    lines.push(`  ${mutation} by ${quoted(user)} in ${space}, made at ${timeText(madeAt)}, ${how}`);
  }
  if (differences.length > 0 && differences.length < changed + rejected) {
    lines.push('  The log has the others, as `recovered-differently`.');
  }
  if (unverified > 0) lines.push(`${unverified} came back, but could not be compared with their old rows.`);
  return lines;
}

const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, '');

export function recoveryFindings(report: RecoveryReport): Finding[] {
  if (!report.isWaiting && report.waiting === 0) return [];
  const level = report.waiting > 0 || report.holdsNewWork === true ? 'warning' : 'ok';
  return [{ level, code: 'recovering', message: recoveryText(report) }];
}
