/**
 * Everything that both sides must agree on exactly: ids, messages, their text and limits, and the
 * exchange of messages.
 */
export * from './ids.js';
export * from './update.js';
export * from './message.js';
export * from './error.js';
export * from './holder.js';
export { checkLimits } from './check-limits.js';
export * as limits from './limits.js';
export * from './version.js';
export { wholeMs, withWholeTimes } from './whole-time.js';
export { decodeMessage, encodeMessage } from './codec.js';
export { encodePastPage, readPastPage, readPastQuestion } from './past.js';
export type { PastPage, PastQuestion } from './past.js';
export {
  bareEntry, decodeEffects, decodeEntry, decodeRows, decodeUpdate, encodeEffects, encodeEntry,
  encodeRow, encodeRows, encodeUpdate,
} from './record-codec.js';
export { decodeBatch, encodeBatch, readBatch } from './batch-codec.js';
export type { EntryBatch } from './batch-codec.js';
export { appliedEntry } from './entry-text.js';
export type { AppliedEntry, AppliedRow } from './applied-entry.js';
export { MadeEntry } from './made-entry.js';
export { isForbiddenKey, valueForm } from './value.js';
export { isLinkUrl, isReplicaId, isReserved, isSpaceId, isWellFormed } from './check.js';
export { isRival, ledgerLineOf, ledgerRow, markOf } from './ledger-line.js';
export { isSeatOf, profileOf, seatId, seatOf } from './seats.js';
export { checksum, cutPages, ledgerPages, pageHash } from './page.js';
export { PageStaging } from './page-staging.js';
export { Exchange, LinkExchanges } from './giving-exchanges.js';
export type { ExchangeConfig } from './exchange.js';
export type { Wants } from './exchange-receiver.js';
export { LinkFlow } from './link-flow.js';
export type { LinkExchangesConfig, SpaceFail, SpaceOffer } from './link-exchanges.js';
export {
  decodeCertificate, decodeRevocations, encodeCertificate, encodeVouched, isOfKey, isRevokedBy,
  mayVouchFor, proofOf, replicaOfKeyHash, signableCertificate, signableCommit, signableConsent,
  signableKey, signableLink, signableRevocations, signableUpdate,
} from './signed.js';
export type {
  Certificate, CertifiedRight, LinkBinding, Revocation, Revocations, SignatureCheck, Signed,
  SignedPlace, Vouched,
} from './signed.js';
export {
  decodePeerMessage, encodePeerMessage, isPeerFrame, isSignedUpdate, spaceTag,
} from './peer-message.js';
export type {
  CertificateMessage, Certify, Digest, Digests, FixedAddress, HandOver, Members, PeerMessage,
  PlainUpdate, Present, Prove, RefusedUpdates, RevocationsMessage, Rival, Signal, Signatures,
  SignedCommits, SignedUpdate, SignedUpdates, Taken, Unsigned, WhyWithheld, Withheld,
} from './peer-message.js';
export { SignalBudget } from './signal-budget.js';
export type { BundleHeader, BundleReader } from './bundle.js';
