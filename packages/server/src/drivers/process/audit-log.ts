/**
 * `--audit-log FILE`: a file for operators who must prove later what happened. It says who
 * connected, who was refused, whose rights changed, who wrote what, and which orders operators
 * gave. Each line is one JSON object.
 *
 * A line about a commit names the mutation, but not its arguments, because erased data must not
 * survive here. Each node writes the commits that it applies. After a crash it may write the last
 * ones again. They have the same `space` and `csn`.
 */
import { closeSync, openSync } from 'node:fs';
import { OxbowError } from '@oxbow/sdk/internal';
import { pino } from 'pino';
import type { SpaceEntries } from '../../space/store/state-store.js';
import type { Logger } from './log.js';
import { printable } from './printable.js';

export interface AuditLog {
  committed(batches: readonly SpaceEntries[]): void;
  /** Continues in a new file, after log rotation has renamed the old one. */
  reopen(): void;
  /** Calls `done` when all lines are in the file. */
  close(done: () => void): void;
}

/** The events of the server's log that the audit log repeats. */
const AUDITED: ReadonlySet<string> = new Set([
  'client-connected', 'link-ended', 'rights-changed', 'space-forbidden', 'update-refused',
  'origin-refused', 'operator-request', 'operator-refused',
]);

/** The file names people, so only the server's user may read it. */
const MODE = 0o600;
/**
 * How many characters may wait for the disk. Beyond this, lines are lost, and the server's normal
 * log says so.
 */
const UNWRITTEN_CHARS_MAX = 16 * 1024 * 1024;

/**
 * Opens the file. Use the returned logger from then on: it also copies the events in `AUDITED` to
 * the file. Errors: `config-invalid`.
 */
export function openAuditLog(path: string, logger: Logger): { audit: AuditLog; logger: Logger } {
  const file = destination(path);
  let isFailing = false;
  const failed = (error: unknown): void => {
    if (!isFailing) logger.log('error', 'audit-log-failed', { path, error, message: CURE });
    isFailing = true;
  };
  file.on('error', failed);
  file.on('drop', () => failed(new Error('the disk is too slow: lines were lost')));
  file.on('drain', () => {
    if (isFailing) logger.log('info', 'audit-log-works', { path });
    isFailing = false;
  });
  const write = (event: string, at: number, fields: Readonly<Record<string, unknown>>): void => {
    file.write(`${printable(JSON.stringify({ time: new Date(at).toISOString(), event, ...fields }))}\n`);
  };
  return {
    audit: {
      committed(batches) {
        for (const { space, entries } of batches) {
          for (const { at, user, id, csn, body, outcome } of entries) {
            write('committed', at, {
              user, space, csn, mutation: body?.name, outcome: outcome.kind,
              ...(outcome.kind === 'rejected' ? { code: outcome.code } : {}),
              update: `${id.replica}/${id.seq}`,
            });
          }
        }
      },
      reopen: () => file.reopen(),
      close(done) {
        file.once('close', done);
        file.end();
      },
    },
    logger: {
      log(level, event, fields) {
        logger.log(level, event, fields);
        if (AUDITED.has(event)) write(event, Date.now(), fields);
      },
    },
  };
}

const CURE = 'The server goes on, and the audit log has a gap. Make room on its disk.';

function destination(path: string): ReturnType<typeof pino.destination> {
  try {
    // Open the file once, so that a wrong path is reported at the start. pino would report it
    // later, when the first line cannot be written.
    closeSync(openSync(path, 'a', MODE));
    return pino.destination({
      dest: path, sync: false, mode: MODE, maxLength: UNWRITTEN_CHARS_MAX,
    });
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new OxbowError('config-invalid', `Cannot write the audit log '${path}': ${why}.`, { cause });
  }
}
