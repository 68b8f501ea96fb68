/** The protocol's part of `@oxbow/sdk/internal`, whose entry is model/internal.ts. */
export * from './index.js';
export { decodeEffects, encodeEffects } from './wire/effects-codec.js';
export { encodePastPage, readPastPage, readPastQuestion } from './wire/past.js';
export {
  decodeListAnswer, decodeListQuestion, encodeListAnswer, encodeListQuestion, isListAnswer,
  isListQuestion, LISTED_NAMES_MAX, type ListAnswer, type ListQuestion,
} from './wire/listing.js';
export * from './files/file-id.js';
export * from './files/routes.js';
export * from './files/ticket.js';
export {
  decodePresence, encodeOthers, hasLargeValue, isOthersFrame, isPresenceFrame, type PresenceFrame,
  type TabEntry,
} from './presence/frames.js';
export { PresenceTable, type PresenceListener } from './presence/table.js';
import * as presenceLimits from './presence/limits.js';
export { presenceLimits };
export {
  CALL_KEY_CHARS_MAX, CALLS, decodeCall, decodeCalled, encodeCall, encodeCalled, type CallAnswer,
  type CallFrame, type CallRefusal, type CallResult,
} from './wire/calls.js';
export { signablePattern, type CertifiedPattern, type CertifiedPatterns } from './wire/signed.js';
export { kindOf, ruleOf, type FrameKind } from './wire/frames.js';
export { LIST_BEAT_MS } from './wire/heads.js';
export { DEFLATE_PAST, QUIET, SLICES, type RecoveryInfo } from './wire/message.js';
export { SLICE_KEPT_MS, SLICED, SliceReceiver, SliceSender } from './exchange/slices.js';
export * from './wire/queries.js';
export { encodeValue, type EncodedValue } from './data/value.js';
export {
  applyTypes, asType, holderOf, looksLikeDate, withTypes, type Path,
} from './data/typed-json.js';
export { decodeStoredRows } from './wire/stored-rows.js';
export { Backoff, backoffMs } from './data/backoff.js';
export { copyCommit } from './data/copy-commit.js';
export { withoutArgsHash } from './data/withheld.js';
export { exactJson } from './data/exact-json.js';
export { mustKnowOptions, type OptionNames } from './data/known-options.js';
export { sha256 } from './data/sha256.js';
export { fieldsIn, isCount, parseJson } from './data/unchecked.js';
export {
  IdsInTexts, mayBeInsideId, textIdReader, textLinkOf, type TextLink,
} from './files/ids-in-texts.js';
export * from './wire/latest-time.js';
export * from './wire/replaced-rows.js';
export { bytesIn, fromUtf8, toUtf8 } from './data/encodings.js';
export type { ReplacedRow } from './data/update.js';
export * from './wire/returning.js';
export * from './wire/poll.js';
export * from './wire/own-answer.js';
export type { SeenUpdate } from './data/seen-update.js';
