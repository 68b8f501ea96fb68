/**
 * An update as other users than its author know it from its commit. They need only the rows, and
 * the arguments may have what the server has refused or never stored. The rest of the body stays,
 * because replicas recognize repeats and undos by it, and a deputy does so when it takes over.
 */
import type { Needs, UpdateBody } from './update.js';

/** No mutation has this version, so it distinguishes withheld arguments from a real `null`. */
const WITHHELD = 0;

export const isWithheld = (body: UpdateBody | undefined): boolean => body?.version === WITHHELD;

/** Returns the same object if there is nothing to withhold. */
export function withheld(body: UpdateBody): UpdateBody {
  const { context, name, args, at, formerly, needs, app, rescued } = body;
  const hasArgs = (args ?? null) !== null;
  if (!hasArgs && !needs?.retries?.argsHash && Object.keys(context).length === 2) return body;
  return {
    context: { csn: context.csn, vector: context.vector }, name,
    version: hasArgs ? WITHHELD : body.version, args: hasArgs ? null : args,
    at, formerly, needs: withoutArgsHash(needs), app, rescued,
  };
}

/** A reader could find out withheld arguments by comparing their hash with those of guesses. */
export const withoutArgsHash = (needs: Needs | undefined): Needs | undefined =>
  (needs?.retries?.argsHash ? { ...needs, retries: { ...needs.retries, argsHash: 0 } } : needs);
