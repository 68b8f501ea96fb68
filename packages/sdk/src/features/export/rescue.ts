/**
 * Exports unsynced updates to a file, and imports them into another replica. This is the last
 * resort when a disk fails, a server is gone, or the user gives up a browser. Updates keep their
 * ids, and the server accepts a user's updates from any replica of that user. So each update
 * happens once, whether it arrives from the file, from its former replica or from both.
 *
 * With `peers()`, the file also has signed updates of all authors
 * (features/peers/machine/signed-file.ts).
 */
import type { Clock } from '../../drivers/clock.js';
import type { AppDefinition } from '../../model/index.js';
import type { OwnInFile, SignedPart } from '../peers/machine/signed-file.js';
import { updatesIn } from '../../protocol/exchange/bundle.js';
import { decodeUpdate, isForeign, OxbowError, updateKey, type SpaceId } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { CarriedUpdate } from '../../replica/carried-update.js';
import type {
  CallParts, Imported, ImportOptions, LentSpace, UnsyncedFiles,
} from '../../api/features.js';
import { withSpace } from '../../api/lending.js';
import { Receipt, type ReceiptParts } from '../../api/receipt.js';
import { refusalWatch } from '../../api/refusal-watch.js';
import { missingRight } from '../../api/unanswered.js';
import { lacksRight } from '../../replica/primitives/stall.js';
import type { SignedFiles } from '../peers/peers.js';
import { FileOrder } from './file-order.js';
import { mustFit, ownReceiptOf, takeSigned, takeUnsynced, unsyncedIn } from './rescued-space.js';
import { decodeUnsynced, encodeUnsynced, type UnsyncedSpace } from './unsynced-file.js';

interface RescueParts<A extends AppDefinition> extends CallParts<A> {
  readonly files: SignedFiles | undefined;
}

/** `files`: undefined if the replica has no peers. */
export const unsyncedFiles = (files: SignedFiles | undefined): UnsyncedFiles => ({
  exportUnsynced: (parts, spaces) => exportUnsynced({ ...parts, files }, spaces),
  importUnsynced: (parts, bytes, options) => importUnsynced({ ...parts, files }, bytes, options),
});

/**
 * `spaces` names all spaces that may have unsynced updates, open or not. A space that cannot be
 * read is reported and left out.
 */
async function exportUnsynced<A extends AppDefinition>(
  parts: RescueParts<A>, spaces: readonly SpaceId[],
): Promise<Uint8Array<ArrayBuffer>> {
  const { app, user, report, files } = parts;
  const failures: OxbowError[] = [];
  const attempts = spaces.map((space) => withSpace(parts, space, {}, async ({ replica }) => {
    // The own updates must be saved even if the tab with the signatures does not answer.
    const signed = await files?.write(space).catch((cause: unknown) => {
      report(new OxbowError('peer-failed', `The file lacks the signed updates of '${space}'. Export it again.`, { cause }));
      return undefined;
    });
    return unsyncedIn(space, replica, signed);
  }).catch((cause: unknown) => {
    failures.push(leftOut(space, cause));
    return undefined;
  }));
  const found = (await Promise.all(attempts)).filter((one) => one !== undefined);
  // Throw instead of returning an empty file, which would look as if nothing were unsynced.
  if (found.length === 0 && failures[0] !== undefined) throw failures[0];
  failures.forEach(report);
  const count = parts.page.present.files?.health()?.unsynced ?? 0;
  if (count > 0) {
    report(new OxbowError('files-left-out', `The export lacks the bytes of ${count} unsynced files. Save them with blob(), and add them again.`));
  }
  return encodeUnsynced({ app: app.name, user, spaces: found });
}

/**
 * Errors: `bad-bundle`, `bundle-other-user`, `bundle-other-app`, `bundle-gap`, `peers-missing`,
 * `bad-argument`, `access-ended`, `forbidden`, `leader-tab-silent`, those of `open`.
 */
async function importUnsynced<A extends AppDefinition>(
  parts: RescueParts<A>, bytes: Uint8Array, options: ImportOptions,
): Promise<Imported> {
  mustKnowOptions('replica.importUnsynced', options, {
    timeoutMs: true, onFailed: true, signedOnly: true, signal: true,
  });
  // Anybody can write a user's name into a file, so only the app can know where it comes from.
  if (typeof options?.signedOnly !== 'boolean') throw originUnknown();
  const { app, user, spaces } = decodeUnsynced(bytes);
  if (app !== parts.app.name) {
    throw new OxbowError('bundle-other-app', `The file belongs to the app '${app}', not to '${parts.app.name}'.`);
  }
  if (!options.signedOnly) mustBeSameUser(user, parts.user);
  else if (parts.files === undefined) {
    throw new OxbowError('peers-missing', '`signedOnly` needs peers() in `sync`. Add it from @oxbow/sdk/peers.');
  }
  // An imported update may follow one of another space, so send none before all are there.
  const release = parts.page.present.machine.joint?.order.hold('imported');
  const order = new FileOrder(spaces);
  const begun = spaces.map((one) => ({
    one,
    ready: beginImport(parts, { ...one, writer: user }, order, options).catch((error: unknown) => {
      order.noteFailure(one.space, error);
      throw error;
    }),
  }));
  const allBegun = Promise.allSettled(begun.map(({ ready }) => ready));
  let leading: Promise<void> | undefined;
  const lead = (): Promise<void> => leading ??= becomeLeaderTab(parts, options);
  const attempts = begun.map(async ({ one, ready }) => {
    try {
      const finish = await ready;
      await allBegun;
      const receipts = await finish(lead);
      return [[one.space, receipts] as const];
    } catch (error) {
      if (options.onFailed === undefined) throw error;
      options.onFailed(one.space, error);
      return [];
    }
  });
  // Wait for all spaces, so that one failure does not stop the others.
  await Promise.allSettled(attempts);
  release?.();
  return Object.fromEntries((await Promise.all(attempts)).flat());
}

function mustBeSameUser(writer: string | null, reader: string | null): void {
  if (writer === null || reader === null || writer === reader) return;
  throw new OxbowError('bundle-other-user', `The file belongs to '${writer}', not to '${reader}'. Sign in as '${writer}'.`);
}

/**
 * Another tab would hand its updates to the leader tab space by space, and a crash between two
 * saves would keep an update without its predecessor. The leader tab saves them all in one write.
 */
async function becomeLeaderTab<A extends AppDefinition>(
  { page, closing, clock }: CallParts<A>, { signal, timeoutMs = TIMEOUT_MS }: ImportOptions,
): Promise<void> {
  if (page.present.takeLead === undefined || page.present.isLeaderTab) return;
  page.present.takeLead();
  return closing.race<void>((resolve, reject) => {
    const stop = often(clock, () => {
      if (page.present.isLeaderTab) resolve();
    });
    const cancel = clock.after(timeoutMs, () => {
      reject(new OxbowError('leader-tab-silent', 'This tab could not take over the store. Close the other tabs, and import the file again.'));
    });
    return () => {
      stop();
      cancel();
    };
  }, { signal });
}

/** Calls `fn` until the returned function is called. */
function often(clock: Clock, fn: () => void): () => void {
  const look = (): void => {
    cancel = clock.after(LOOK_MS, look);
    fn();
  };
  let cancel = clock.after(LOOK_MS, look);
  return () => cancel();
}

/** One space of a file. `writer`: the user whom the file names. */
type Written = UnsyncedSpace & { readonly writer: string | null };

/**
 * Imports the updates as soon as the data that they build on has arrived from the server. If they
 * follow updates of other spaces, it only waits for that data. Call the result when all spaces have
 * come this far, or have failed. `lead` resolves when this tab writes to the disk itself.
 */
async function beginImport<A extends AppDefinition>(
  rescue: RescueParts<A>, one: Written, order: FileOrder, options: ImportOptions,
): Promise<(lead: () => Promise<void>) => Promise<readonly Receipt[]>> {
  const { space } = one;
  const hasUnsigned = !options.signedOnly;
  if (hasUnsigned) order.add(space, updatesIn(one.bundle));
  return withSpace(rescue, space, options, async (lent) => {
    const signed = await readSignedPart(rescue, lent, one, options);
    order.add(space, signed.toAdopt.map(decodeUpdate));
    if (!order.followsOthers(space)) {
      const receipts = await takeUpdates(rescue, lent, { ...one, own: signed }, options);
      return () => Promise.resolve(receipts);
    }
    const { replica } = lent;
    const check = (): void => mustFit(one, replica);
    if (hasUnsigned) {
      await whenNoGap({ ...rescue, ...lent }, check, (fn) => replica.subscribe(fn), options);
    }
    // The space stays open but leaves the line of `withSpace`, in which the others may still wait.
    const kept = await rescue.open(space, options);
    return async (lead) => {
      try {
        order.mustNotOvertake(space);
        await lead();
        return await takeUpdates(rescue, kept, { ...one, own: signed }, options);
      } finally {
        kept.close();
      }
    };
  });
}

async function readSignedPart<A extends AppDefinition>(
  rescue: RescueParts<A>, lent: LentSpace<A>, { space, signed, writer }: Written,
  options: ImportOptions,
): Promise<OwnInFile> {
  if (options.signedOnly) {
    if (signed === undefined || !hasUpdates(signed)) {
      throw new OxbowError('bad-bundle', `The file has no signed updates of '${space}'. Only its own user can import it.`);
    }
    return importSigned(rescue, lent, { ...signed, keyProofs: [] }, options);
  }
  if (signed === undefined || rescue.files === undefined) return NONE_SIGNED;
  // The own updates can be rescued even if the signatures are no longer valid.
  const own = await importSigned(rescue, lent, signed, options).catch((error: unknown) => {
    if (!(error instanceof OxbowError)) throw error;
    if (!PASSABLE.has(error.code) && !lacksRight(error)) throw error;
    rescue.report(error);
    return NONE_SIGNED;
  });
  // The server may have verified the user meanwhile.
  mustBeSameUser(writer, lent.replica.insides.state.user);
  return own;
}

async function takeUpdates<A extends AppDefinition>(
  rescue: RescueParts<A>, lent: LentSpace<A>, one: UnsyncedSpace & { readonly own: OwnInFile },
  options: ImportOptions,
): Promise<readonly Receipt[]> {
  const { closing } = rescue;
  const { replica, space } = lent;
  let updates = takeSigned(one.own, replica);
  if (!options.signedOnly) {
    const take = (): void => takeUnsynced(one, replica);
    await whenNoGap({ ...rescue, ...lent }, take, (fn) => replica.subscribe(fn), options);
    updates = [...updatesIn(one.bundle), ...updates];
  }
  const all = new Map(updates.map((update) => [`${updateKey(update.id)} ${update.at}`, update]));
  const parts: ReceiptParts = {
    closing,
    undo: () => { throw writtenElsewhere(); },
    health: space.health,
    // The update is never among the conflicts.
    onGiven: () => undefined,
    onRefused: refusalWatch({
      refusal: () => space.health.stalled, onChange: (fn) => space.health.subscribe(fn),
    }),
  };
  return [...all.values()].map((update) => {
    const carried = new CarriedUpdate(update, replica);
    return ownReceiptOf(carried, (id) => space.receipt(id)) ?? new Receipt(carried, parts);
  });
}

const NONE_SIGNED: OwnInFile = { taken: [], toAdopt: [] };
const PASSABLE: ReadonlySet<string> = new Set(['bad-bundle', 'bundle-gap', 'peer-failed', 'keys-unavailable']);
/** How often to look for what no listener tells, such as the server's answer for an empty space. */
const LOOK_MS = 100;
const TIMEOUT_MS = 30_000;

/** Returns the updates of this replica's user among the signed ones. */
async function importSigned<A extends AppDefinition>(
  rescue: RescueParts<A>, lent: LentSpace<A>, signed: SignedPart, options: ImportOptions,
): Promise<OwnInFile> {
  const { files, clock } = rescue;
  const { replica } = lent;
  const { state } = replica.insides;
  if (files === undefined) return NONE_SIGNED;
  const mustBeReady = (): void => {
    const hasCommits = !state.isDropped
      && (isForeign(state.history, signed.history) || state.csn >= signed.csn);
    if (hasCommits && (replica.isLoaded || files.isCertified)) return;
    throw new OxbowError('bundle-gap', `Cannot import the signed updates of '${state.space}' before the space has loaded from the server.`);
  };
  try {
    if (hasUpdates(signed)) {
      await whenNoGap({ ...rescue, ...lent }, mustBeReady, (fn) => often(clock, fn), options);
    }
  } catch (error) {
    // The server needs these proofs for the unsigned updates of the file.
    const isUnloaded = isGap(error) || (error instanceof OxbowError && lacksRight(error));
    if (isUnloaded) await files.read(state.space, { ...signed, waiting: [], left: [] });
    throw error;
  }
  return files.read(state.space, signed);
}

/**
 * Repeats `step` while it fails with `bundle-gap`, each time that `subscribe` calls back. If the
 * time is over and the user may not read the space, the error names the missing right. It does not
 * come earlier, because a new token or an invitation may be on its way.
 */
function whenNoGap<A extends AppDefinition>(
  { closing, clock, replica, space: { health } }: RescueParts<A> & LentSpace<A>, step: () => void,
  subscribe: (fn: () => void) => () => void, { signal, timeoutMs = TIMEOUT_MS }: ImportOptions,
): Promise<void> {
  return closing.race<void>((resolve, reject) => {
    let lack: unknown;
    const attempt = (): void => {
      try {
        step();
        resolve();
      } catch (error) {
        if (!isGap(error)) reject(error);
        else lack = error;
      }
    };
    const stop = subscribe(attempt);
    const cancel = clock.after(timeoutMs, () => {
      const { space } = replica.insides.state;
      reject(missingRight([{ space, stalled: health.stalled }]) ?? lack);
    });
    attempt();
    return () => {
      stop();
      cancel();
    };
  }, { signal });
}

function leftOut(space: SpaceId, cause: unknown): OxbowError {
  if (!(cause instanceof OxbowError)) throw cause;
  return new OxbowError(cause.code, `The file lacks the unsynced updates of '${space}': ${cause.message}`, { cause });
}

const originUnknown = (): OxbowError => new OxbowError(
  'bad-argument',
  "Tell importUnsynced where the file comes from. Pass { signedOnly: false } for the user's own file, which can make changes in their name, or { signedOnly: true } for anybody else's.",
);

const writtenElsewhere = (): OxbowError => new OxbowError(
  'undo-unknown',
  'Another replica made this update. Undo it there, or make an update that reverses it.',
);

const hasUpdates = ({ waiting, left }: SignedPart): boolean => waiting.length + left.length > 0;

const isGap = (error: unknown): boolean =>
  error instanceof OxbowError && error.code === 'bundle-gap';
