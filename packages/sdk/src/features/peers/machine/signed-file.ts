/**
 * What a replica with peers adds to a file of unsynced updates (features/export/rescue.ts). The
 * file is like a peer that is met later: it contains the messages that a link would carry, and the
 * reader believes only what is signed.
 *
 * - The tentative updates of all authors. Any member can bring them to the server.
 * - Updates that only their authors can send again (space/left-updates.ts). The reader takes those
 *   of its own user.
 * - Proofs that the user owns the ids of the own updates. The server asks for them.
 */
import {
  decodeCertificate, decodePeerMessage, decodeUpdate, encodePeerMessage, isForeign, isSignedUpdate,
  OxbowError, proofOf, realHistory, signableKey, signableUpdate,
  type ReplicaId, type SignedUpdate, type Update,
} from '../../../protocol/index.js';
import { mayWrite, type Certificates, type Certified } from './space/certificates.js';
import type { Intake } from './intake.js';
import type { PeerOutputs } from './outputs.js';
import type { Signatures } from './signatures.js';
import type { SignedSpace } from './space/signed-space.js';

/** Each text in the lists is one message. */
export interface SignedPart {
  /** The history that the writer had. */
  readonly history: string;
  /** The waiting updates build on the commits up to this one. */
  readonly csn: number;
  readonly keyProofs: readonly string[];
  readonly certificates: readonly string[];
  readonly waiting: readonly string[];
  readonly left: readonly string[];
}

/** The updates of the reader's own user that were in a file, as text. */
export interface OwnInFile {
  /** These are in the log now, or settled. */
  readonly taken: readonly string[];
  /** The reader must send these under its own id. */
  readonly toAdopt: readonly string[];
}

export interface FileParts {
  readonly app: string;
  readonly user: string | null;
  readonly out: Pick<PeerOutputs, 'publicKeyOf'>;
  readonly certificates: Certificates;
  readonly signatures: Signatures;
  readonly intake: Intake;
}

/** Calls `done` with undefined if the space has nothing for the file. */
export function writeSigned(
  parts: FileParts, space: SignedSpace, done: (part: SignedPart | undefined) => void,
): void {
  const { app, user, out, certificates, signatures } = parts;
  const { open, state: { history, ids: { profile }, layers: { log } } } = space;
  const entries = [...log.inCausalOrder];
  const left = space.left.all;
  if (entries.length + left.length === 0) return done(undefined);

  // The file is the last resort when a disk fails. So do not wait until signatures are saved.
  const own = certificates.ownOf(open);
  const appVersion = own !== undefined && mayWrite(own) ? own.certificate.appVersion : 0;
  // A certificate that a voucher has made for us counts only on the link to that voucher.
  const known = entries.map(({ update: { id } }) =>
    certificates.authorOf(open.space, id.replica) && space.updates.of(id));
  const unsigned = entries.filter((entry, i) =>
    known[i] === undefined && space.isSignable(entry, appVersion));
  const texts = unsigned.map(({ update }) => space.signable(update));
  const signables = texts.map(({ text, ...place }) =>
    signableUpdate({ app, space: open.space, ...place }, own?.certificate.user ?? '', text));

  const authors = new Set([
    ...entries.flatMap(({ update }) => space.profilesOf(update)),
    ...left.flatMap(({ signed: { text } }) => space.profilesOf(decodeUpdate(text), text)),
  ]);
  const shown = [...authors].flatMap((author) => certificates.authorOf(open.space, author) ?? [])
    .map(({ signed }) => encodePeerMessage({ kind: 'certificate', ...signed }));
  const proofs = [...space.keyProofs];
  const withKeys = [...authors].filter((author) => out.publicKeyOf(author) !== undefined);
  const proveNext = (then: () => void): void => {
    const replica = withKeys.pop();
    if (replica === undefined) return then();
    signatures.sign(replica, [signableKey({ app, replica, user })], ([signature = '']) => {
      proofs.push({ kind: 'certify', key: out.publicKeyOf(replica) ?? '', signature });
      proveNext(then);
    });
  };

  const frameOf = (update: SignedUpdate): string =>
    encodePeerMessage({ kind: 'signed-updates', space: open.space, updates: [update] });
  proveNext(() => signatures.sign(profile, signables, (made) => {
    const fresh = new Map(unsigned.map((entry, i) => {
      const [text, signature] = [texts[i], made[i]];
      return [entry, text && signature !== undefined ? { ...text, signature } : undefined];
    }));
    done({
      history: realHistory(history), certificates: shown, keyProofs: proofs.map(encodePeerMessage),
      csn: entries.reduce((csn, { update }) => Math.max(csn, update.context.csn), 0),
      waiting: entries.flatMap((entry, i) => known[i] ?? fresh.get(entry) ?? []).map(frameOf),
      left: left.map(({ signed }) => frameOf(signed)),
    });
  }));
}

/** Call it when the space has the commits of `part`. Errors, passed to `done`: `bad-bundle`. */
export function readSigned(
  parts: FileParts, space: SignedSpace, part: SignedPart,
  done: (result: OwnInFile | OxbowError) => void,
): void {
  const { app, certificates, signatures, intake } = parts;
  const { open, state } = space;
  const guarded = (step: () => void): void => {
    try {
      step();
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      done(badFile(error));
    }
  };
  guarded(() => {
    space.keepKeyProofs(part.keyProofs.map(decodePeerMessage).filter((one) => one.kind === 'certify'));
    const messages = part.certificates.map(decodePeerMessage);
    const [waiting, left] = [updatesIn(part.waiting), updatesIn(part.left)];
    const isOfOtherHistory = isForeign(part.history, state.history);
    if (waiting.length + left.length === 0) return done({ taken: [], toAdopt: [] });

    const certified = messages.flatMap((one): Certified | [] => (one.kind !== 'certificate' ? [] : {
      certificate: decodeCertificate(one.text),
      signed: { text: one.text, signature: one.signature },
    })).filter(({ certificate }) => certificate.app === app && certificate.space === open.space);
    const proofs = certified.map(({ certificate, signed }) => proofOf(certificate, signed));
    const proof = {
      byServer: proofs.map(({ byServer }) => byServer),
      others: proofs.flatMap(({ others }) => others),
    };
    signatures.check(proof, (areCertified) => guarded(() => {
      if (!areCertified) throw NOT_OUR_SERVER;
      const passedOver = new Set<ReplicaId>();
      for (const one of certified) {
        if (certificates.fits(one.certificate)) certificates.keep(one, open);
        else passedOver.add(one.certificate.replica);
      }
      const [live, former] = isOfOtherHistory ? [[], [...left, ...waiting]] : [waiting, left];
      const [a, b] = [intake.read(space, live, passedOver), intake.read(space, former, passedOver)];
      signatures.check({ others: [...a.checks, ...b.checks] }, (areSigned) => guarded(() => {
        if (!areSigned) throw FORGED;
        done({ taken: take(parts, space, a.updates), toAdopt: toAdopt(parts, space, b.updates) });
      }));
    }));
  });
}

/** Returns the updates of our own user that are in the log now, or settled. */
function take(parts: FileParts, space: SignedSpace, updates: readonly Update[]): readonly string[] {
  const { state } = space;
  const isKnown = ({ id }: Update): boolean => id.seq <= state.knownSeq(id.replica);
  // An update may build on one without a signature, which the file lacks. The rest can still fit.
  let rest = updates.filter((update) => !isKnown(update) && !state.ids.wasOurs(update.id.replica));
  while (rest.length > 0) {
    const reception = parts.intake.take(space, rest, undefined);
    if (reception.kind === 'refused') throw new OxbowError(reception.code, reception.message);
    const [stuck, ...others] = rest.filter((update) => !isKnown(update));
    rest = others.filter(({ id }) => id.replica !== stuck?.id.replica);
  }
  return ofUser(parts, space, updates.filter(isKnown));
}

/**
 * We send these updates with our own rights, and the server never sees their certificates. So leave
 * out those of revoked replicas, and those for which only another user has vouched.
 */
function toAdopt(
  parts: FileParts, space: SignedSpace, updates: readonly Update[],
): readonly string[] {
  const { user, certificates } = parts;
  return ofUser(parts, space, updates.filter(({ id }) => {
    const { certificate } = certificates.authorOf(space.open.space, id.replica) ?? {};
    return certificate !== undefined && !certificates.isRevoked(certificate)
      && (certificate.vouched?.by.user ?? user) === user;
  }));
}

function ofUser(
  { user, certificates, intake }: FileParts, { open }: SignedSpace, updates: readonly Update[],
): readonly string[] {
  return updates
    .filter(({ id }) => certificates.authorOf(open.space, id.replica)?.certificate.user === user)
    .flatMap((update) => intake.signatureOf(update)?.text ?? []);
}

const updatesIn = (frames: readonly string[]): readonly SignedUpdate[] => frames
  .map(decodePeerMessage)
  .flatMap((message) => (message.kind === 'signed-updates' ? message.updates : []))
  .filter(isSignedUpdate);

const FORGED = new OxbowError('forged', 'A signature is not valid. Export the file again.');
const NOT_OUR_SERVER = new OxbowError('forged', 'The server does not run with --peers, or no longer has the key that certified their authors.');

const badFile = (cause: OxbowError): OxbowError => new OxbowError(
  'bad-bundle', `Cannot import the signed updates in the file. ${cause.message}`, { cause },
);
