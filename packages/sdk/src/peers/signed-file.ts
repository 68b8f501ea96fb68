/**
 * What a replica with peers adds to a file of unsynced updates (host/rescue/rescue.ts). The file is
 * like a peer that is met later: it contains the messages that a link would carry, and the reader
 * believes only what is signed.
 *
 * - The tentative updates of all authors. Any member can bring them to the server.
 * - Updates that only their authors can send again (space/left-updates.ts). The reader takes those
 *   of its own user.
 * - Proofs that the user owns the ids of the own updates. The server asks for them.
 */
import {
  decodeCertificate, decodePeerMessage, decodeUpdate, encodePeerMessage, isForeign, isSignedUpdate,
  OxbowError, profileOf, proofOf, signableKey, signableUpdate,
  type Certify, type PeerMessage, type ReplicaId, type SignedUpdate, type Update,
} from '../protocol/index.js';
import { mayWrite, type Certificates, type Certified } from './certificates.js';
import type { Intake } from './intake.js';
import type { PeerOutputs } from './outputs.js';
import type { Signatures } from './signatures.js';
import type { SignedSpace } from './space/signed-space.js';

/** Each text is one message. */
export interface SignedPart {
  /** The history that the writer had. */
  readonly history: string;
  readonly proofs: readonly string[];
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
  const { open, state: { history, profile, ground: { log } } } = space;
  const entries = [...log.entries];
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
    ...entries.flatMap(({ update }) => profilesOf(update)),
    ...left.flatMap(({ signed }) => profilesOf(decodeUpdate(signed.text))),
  ]);
  const proofs: PeerMessage[] = [...space.keyProofs];
  for (const author of authors) {
    const { signed } = certificates.authorOf(open.space, author) ?? {};
    if (signed !== undefined) proofs.push({ kind: 'certificate', ...signed });
  }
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
      history, proofs: proofs.map(encodePeerMessage),
      waiting: entries.flatMap((entry, i) => known[i] ?? fresh.get(entry) ?? []).map(frameOf),
      left: left.map(({ signed }) => frameOf(signed)),
    });
  }));
}

/**
 * Errors, passed to `done`: `bad-bundle`, and `bundle-gap` while the server has not sent what the
 * updates build on.
 */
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
      done(error.code === 'bundle-gap' ? error : badFile(error));
    }
  };
  guarded(() => {
    const messages = part.proofs.map(decodePeerMessage);
    const [waiting, left] = [updatesIn(part.waiting), updatesIn(part.left)];
    const lacksKeys = waiting.length + left.length > 0 && certificates.serverKeys.length === 0;
    const isOfOtherHistory = isForeign(part.history, state.history);
    const lacksCommits = !isOfOtherHistory
      && waiting.some(({ text }) => decodeUpdate(text).context.csn > state.csn);
    if (lacksKeys || lacksCommits) {
      throw new OxbowError('bundle-gap', `Cannot import the updates of '${open.space}' before the space has loaded from a server that runs with --peers.`);
    }
    space.keepKeyProofs(messages.filter((one): one is Certify => one.kind === 'certify'));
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
      if (!areCertified) throw FORGED;
      const passedOver = new Set<ReplicaId>();
      for (const one of certified) {
        if (certificates.fits(one.certificate)) certificates.keep(one, open);
        else passedOver.add(one.certificate.replica);
      }
      const [live, former] = isOfOtherHistory ? [[], [...left, ...waiting]] : [waiting, left];
      const [a, b] = [intake.read(space, live, passedOver), intake.read(space, former, passedOver)];
      signatures.check({ others: [...a.checks, ...b.checks] }, (areSigned) => guarded(() => {
        if (!areSigned) throw FORGED;
        done({ taken: take(parts, space, a.updates), toAdopt: ofUser(parts, space, b.updates) });
      }));
    }));
  });
}

/** Returns the updates of our own user that are in the log now, or settled. */
function take(parts: FileParts, space: SignedSpace, updates: readonly Update[]): readonly string[] {
  const { state } = space;
  const isKnown = ({ id }: Update): boolean => id.seq <= state.knownSeq(id.replica);
  // An update may build on one without a signature, which the file lacks. The rest can still fit.
  let rest = updates.filter((update) => !isKnown(update) && !state.wasOurs(update.id.replica));
  while (rest.length > 0) {
    const reception = parts.intake.take(space, rest, undefined);
    if (reception.kind === 'refused') throw new OxbowError(reception.code, reception.message);
    const [stuck, ...others] = rest.filter((update) => !isKnown(update));
    rest = others.filter(({ id }) => id.replica !== stuck?.id.replica);
  }
  return ofUser(parts, space, updates.filter(isKnown));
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

/** The profiles under whose ids the author has sent the update. */
export const profilesOf = ({ id, formerly }: Update): readonly ReplicaId[] =>
  (formerly === undefined ? [id] : [id, formerly]).map(({ replica }) => profileOf(replica));

const FORGED = new OxbowError('forged', 'A signature is not valid.');

const badFile = (cause: OxbowError): OxbowError => new OxbowError(
  'bad-bundle', `Cannot import the signed updates in the file. ${cause.message} Export it again.`, { cause },
);
