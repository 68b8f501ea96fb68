/**
 * Shows how far a long backup or restore has come. It writes to standard error, because standard
 * output may be the backup. A terminal gets one line that is rewritten, and a log gets a line now
 * and then. A short run prints nothing.
 */
import type { Progress } from '../../backup/backup-file.js';

type Step = Parameters<Progress>[0];

/** What each step is called. `waiting` is the time before the first byte. */
export type StepNames = Partial<Record<Step, string>> & { readonly waiting: string };

export const BACKUP_STEPS =
  { waiting: 'Taking the snapshot', writing: 'Writing', reading: 'Checking' };

interface Output {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

const TERMINAL_MS = 500;
const LOG_MS = 10_000;
/** Goes to the start of the line, and erases the line. */
const ERASE_LINE = '\r\u001b[K';

export async function withProgress<T>(
  names: StepNames, work: (progress: Progress) => Promise<T>, output: Output = process.stderr,
): Promise<T> {
  const isTerminal = output.isTTY === true;
  const beganAt = performance.now();
  let state = names.waiting;
  let isShown = false;
  const timer = setInterval(() => {
    const text = `${state}, ${Math.round((performance.now() - beganAt) / 1_000)} s`;
    output.write(isTerminal ? `${ERASE_LINE}${text}` : `${text}\n`);
    isShown = true;
  }, isTerminal ? TERMINAL_MS : LOG_MS);
  try {
    return await work((step, bytes, total) => {
      state = `${names[step] ?? names.waiting}: ${amount(bytes, total)}`;
    });
  } finally {
    clearInterval(timer);
    if (isTerminal && isShown) output.write(ERASE_LINE);
  }
}

function amount(bytes: number, total: number | undefined): string {
  if (total === undefined || total === 0) return megabytes(bytes);
  return `${Math.floor(100 * bytes / total)} % of ${megabytes(total)}`;
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
