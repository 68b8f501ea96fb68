/**
 * Loads parts of the SDK that few pages need. They are separate files, so pages do not load them at
 * the start. Offline they come from the files that the app has cached. If they are not there
 * either, the call fails with an error before anything was changed.
 */
import { OxbowError } from '../protocol/index.js';

/**
 * Waits for a part of the SDK. `what` names it in the error message. Errors: `part-unavailable`.
 */
export async function loaded<T>(what: string, load: Promise<T>): Promise<T> {
  try {
    return await load;
  } catch (cause) {
    throw new OxbowError(
      'part-unavailable',
      `Cannot load ${what}. Go online, or let the service worker keep all files.`,
      { cause },
    );
  }
}
