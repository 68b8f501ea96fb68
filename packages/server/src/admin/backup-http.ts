/**
 * Sends a backup of a running server over HTTP. Its length is not known in advance, so HTTP cannot
 * show that the file is complete. Only the end of the file shows it. So the receiver must
 * read the saved file back. If the state cannot be read, the status was sent long ago, so the
 * reason follows in a trailer.
 */
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { OxbowError } from '@oxbow/sdk/internal';
import { socketLimits } from '../clients/limits.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { backupBytes, type BackupContext } from '../backup/backup-file.js';

/** The trailer with `code` and `message` of an error, as JSON that is encoded like a URL. */
export const ERROR_TRAILER = 'oxbow-error';

/**
 * Sends the backup, and then closes `snapshot`. While the snapshot is open, the database file
 * grows, because LMDB may not overwrite what the snapshot needs. So the connection is cut if the
 * receiver stops reading. Returns the error if the snapshot could not be read.
 */
export async function answerBackup(
  response: ServerResponse, snapshot: StateExport, taking: BackupContext,
  unreadMs = socketLimits.unreadMs,
): Promise<OxbowError | undefined> {
  response.setTimeout(unreadMs, () => response.destroy());
  response.writeHead(200, {
    'Content-Type': 'application/octet-stream',
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  });
  let failure: OxbowError | undefined;
  async function* bytes(): AsyncGenerator<Uint8Array> {
    try {
      yield* backupBytes(snapshot, taking);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      failure = error;
      // A program that does not look for the trailer, such as curl, must see a cut connection.
      if (response.req.headers['te'] !== 'trailers') throw error;
      const reason = JSON.stringify({ code: error.code, message: error.message });
      response.addTrailers({ [ERROR_TRAILER]: encodeURIComponent(reason) });
    }
  }
  try {
    await pipeline(bytes(), response);
  } catch (error) {
    // The client has left, or reading failed. Cut the response: the missing end shows that
    // the backup is incomplete.
    response.destroy(error instanceof Error ? error : undefined);
  }
  return failure;
}
