/**
 * Everything that both sides must agree on exactly: ids, messages, their text and limits, and the
 * exchange of messages. internal.ts adds the code that a page loads only on demand.
 */
export * from './data/ids.js';
export * from './data/update.js';
export * from './wire/message.js';
export * from './data/error.js';
export * from './wire/holder.js';
export { checkLimits } from './data/check-limits.js';
// React Native's Babel preset cannot compile `export * as`.
import * as limits from './data/limits.js';
export { limits };
export * from './data/version.js';
export { calledAt, wholeMs, withWholeTimes } from './data/whole-time.js';
export { decodeMessage, encodeMessage } from './wire/codec.js';
export type { PastPage, PastQuestion } from './wire/past.js';
export { TOO_LARGE } from './data/too-large.js';
export {
  bareEntry, decodeEntry, decodeRows, decodeUpdate, encodeEntry,
  encodeRow, encodeRows, encodeUpdate,
} from './wire/record-codec.js';
export { decodeBatch, encodeBatch, readBatch } from './wire/batch-codec.js';
export type { EntryBatch } from './wire/batch-codec.js';
export { appliedEntry, storedEntry } from './wire/entry-text.js';
export type { AppliedEntry, AppliedRow } from './data/applied-entry.js';
export { MadeEntry } from './wire/made-entry.js';
export { isForbiddenKey, valueForm } from './data/value.js';
export { isLinkUrl, isReplicaId, isReserved, isSpaceId, isWellFormed } from './data/check.js';
export { isRival, ledgerLineOf, ledgerRow, markOf } from './wire/ledger-line.js';
export { isTabOf, profileOf, tabId, tabNumberOf } from './data/tab-ids.js';
export { checksum, cutPages, ledgerPages, pageHash } from './wire/page.js';
export { PageStaging } from './exchange/page-staging.js';
export { Exchange, LinkExchanges } from './exchange/giving-exchanges.js';
export type { ExchangeConfig } from './exchange/exchange.js';
export type { Wants } from './exchange/exchange-receiver.js';
export { LinkFlow } from './exchange/link-flow.js';
export type { LinkExchangesConfig, SpaceFail, SpaceOffer } from './exchange/link-exchanges.js';
export {
  decodeCertificate, decodeRevocations, encodeCertificate, encodeVouched, isOfKey, isRevokedBy,
  mayVouchFor, proofOf, replicaOfKeyHash, signableCertificate, signableCommit, signableConsent,
  signableKey, signableLink, signableRevocations, signableUpdate,
} from './wire/signed.js';
export type {
  Certificate, CertifiedRight, LinkBinding, Revocation, Revocations, SignatureCheck, Signed,
  SignedPlace, Vouched,
} from './wire/signed.js';
export {
  decodePeerMessage, encodePeerMessage, isPeerFrame, isSignedUpdate, spaceTag,
} from './wire/peer-message.js';
export type {
  CertificateMessage, Certify, Digest, Digests, FileAsk, FileSlice, FixedAddress, HandOver, Members,
  PeerMessage, PlainUpdate, Present, Prove, RefusedUpdates, RevocationsMessage, Rival, Signal,
  Signatures, SignedCommits, SignedPresence, SignedUpdate, SignedUpdates, Taken, Unsigned,
  Marker, SignedNote, WhyWithheld, Withheld,
} from './wire/peer-message.js';
export type { UpdateRange, WhyMissing } from './wire/snapshot-note.js';
export {
  decodeHeadsQuestion, encodeHeadsAnswer, HEADS_BEAT_MS, HEADS_PER_ANSWER_MAX, HEADS_SILENT_MS,
  isHeadsQuestion, type HeadsAnswer, type HeadsQuestion, type MarkAnswer, type SpaceAndCsn,
} from './wire/heads.js';
export * from './wire/keep.js';
export { SignalBudget } from './data/signal-budget.js';
export type { BundleHeader, BundleReader } from './exchange/bundle.js';
export type * from './files/file-id.js';
export type * from './files/routes.js';
export type * from './files/ticket.js';
export {
  decodeTaskArgs, isReportTask, readReportTask, TASKS_PER_LINK_MAX, type ReportTask,
  type TaskResult,
} from './wire/report-task.js';
