/**
 * Sends a backup of a running server over HTTP. Its length is not known in advance, so HTTP cannot
 * show that the file is complete. Only the last line of the file shows it. So the receiver must
 * read the saved file back.
 */
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { socketLimits } from '../clients/limits.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { backupBytes, type BackupTaking } from '../backup/backup-file.js';

/**
 * Sends the backup, and then closes `snapshot`. While the snapshot is open, the
 * database file grows, because LMDB may not overwrite what the snapshot needs. So the connection is
 * cut if the receiver stops reading.
 */
export async function answerBackup(
  response: ServerResponse, snapshot: StateExport, taking: BackupTaking,
  unreadMs = socketLimits.unreadMs,
): Promise<void> {
  response.setTimeout(unreadMs, () => response.destroy());
  response.writeHead(200, {
    'Content-Type': 'application/octet-stream',
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  });
  try {
    await pipeline(backupBytes(snapshot, taking), response);
  } catch (error) {
    // The client has left, or reading failed. Cut the response: the missing last line shows that
    // the backup is incomplete.
    response.destroy(error instanceof Error ? error : undefined);
  }
}
