/**
 * Planted bugs that show with a single server and clients in Node. Most of these mistakes have been
 * in released versions of comparable systems.
 */
import type { Scene } from '../swarm.js';
import { MANY_COMMITS } from '../worlds.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';
const server = 'packages/server/src';

/**
 * The clients' machines lose power, which can take the clients' latest updates from their disks.
 */
const POWER_LOSS: Scene['faults'] = {
  restore: undefined, keptEntries: 1_000, titleChars: 0,
  programs: {
    isCopied: false, powerLoss: 0.7, crashEveryMs: 1_500,
    store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
  },
};
/**
 * Some updates depend on other updates, and some are undone. The server keeps the outcomes of all
 * of them.
 */
const DEPENDENT: Scene['faults'] = {
  restore: undefined, keptEntries: 1_000, titleChars: 0, app: { pins: 0.4 },
  programs: { isCopied: false, powerLoss: 0, crashEveryMs: 2_000, store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 } },
};
/** The server is restored from a backup while clients are at work. */
const RESTORED: Scene['faults'] = {
  turmoilMs: 10_000, restore: { backupAtMs: 3_000, restoreAfterMs: 2_000, deaf: 0.5 },
  programs: { isCopied: false },
};
/** Users carry files with updates from one replica to another. */
const FILES: Scene['faults'] = {
  restore: undefined, app: {},
  programs: { isCopied: false, files: { everyMs: 200, bundles: 0.3, people: 2 }, runs: { everyMs: 0, activeMax: 1_000 } },
};

const bugs: readonly ListedBug[] = [
  {
    name: 'skip-the-fsync',
    what: 'the log reports records as durable when it has written them without a sync',
    // The log has marked the lost records as synced, so it refuses to start without them.
    breaks: 'Segment … is damaged at byte …',
    file: `${server}/log/wal/segment-row.ts`,
    find: 'this.#sync(current.file, () => {',
    put: '((_file: unknown, done: () => void) => done())(current.file, () => {',
  },
  {
    name: 'acknowledge-before-durable',
    what: 'the log reports records as durable while their sync is running',
    breaks: 'Segment … is damaged at byte …',
    file: `${server}/log/wal/segment-log.ts`,
    find: `    this.#writeAndSync(bytes, () => {
      this.#durableLinks = upTo;`,
    put: `    this.#durableLinks = upTo;
    this.#tell();
    this.#writeAndSync(bytes, () => {`,
  },
  {
    name: 'drop-the-dedupe',
    what: 'the server forgets at a restart which updates it has settled',
    breaks: 'an update is committed once',
    file: `${server}/space/ledger/ledger.ts`,
    find: 'for (const line of stored) {',
    put: 'for (const line of stored.slice(0, 0)) {',
  },
  {
    name: 'retired-and-forgotten',
    what: 'the server forgets which updates of a replica are settled as soon as many other replicas have written',
    breaks: 'an update is committed once',
    faults: { burst: 5, programs: { runs: { everyMs: 1_000, activeMax: 1 } } },
    file: `${server}/space/ledger/ledger.ts`,
    find: 'if (oldest !== undefined) this.#retire(...oldest);',
    put: `if (oldest !== undefined) {
      this.#retire(...oldest);
      this.#lines.delete(oldest[0]);
    }`,
  },
  {
    name: 'replay-without-checks',
    what: 'a client replays an update without its check',
    breaks: 'tentative outcomes are those of a replay',
    file: `${sdk}/replica/log/runner.ts`,
    find: `    const parsed = (entry.parsed ??= this.parse(update));`,
    put: `    let parsed = (entry.parsed ??= this.parse(update));
    if (entry.execution !== undefined && parsed.kind === 'ready') {
      const { check: _, ...definition } = parsed.definition;
      parsed = { ...parsed, definition };
    }`,
  },
  {
    name: 'hole-in-the-vector',
    what: 'a replica sends its newest update and leaves out the one before',
    breaks: 'everything settles once the faults are over',
    file: `${sdk}/replica/space/space.ts`,
    find: 'const updates = run.filter(({ own }) => !(own && isWithheld)).map(({ update }) => update);',
    put: 'const updates = run.filter(({ own }) => !(own && isWithheld)).map(({ update }) => update).filter((u) => u.id.seq % 5 !== 0);',
  },
  {
    name: 'notice-for-an-unknown-update',
    what: 'the server sends a commit without its update to a replica that does not have the update',
    breaks: 'everything settles once the faults are over',
    file: `${sdk}/protocol/exchange/commit-sender.ts`,
    find: 'const entry = isHeld ? holder',
    put: 'const entry = isHeld || full.csn % 2 === 0 ? holder',
  },
  {
    name: 'overlay-ignores-ranges',
    what: 'a rebase looks only at the keys that an update has read, and not at the ranges',
    breaks: 'the tentative view of … is a replay of its log',
    file: `${sdk}/replica/log/touch.ts`,
    find: 'if (touches !== undefined && this.#meetsRange(touches, range, rank)) return true;',
    put: 'if (touches?.size === 0 && this.#meetsRange(touches, range, rank)) return true;',
  },
  {
    name: 'feed-skips-on-reconnect',
    what: 'after a reconnect, the server continues with its newest commit, and not with the first one that the client lacks',
    breaks: 'everything settles once the faults are over',
    file: `${sdk}/protocol/exchange/exchange-sender.ts`,
    find: '    this.#peer.csn = open.summary.csn;',
    put: `    this.#peer.csn = open.summary.csn > 0
      ? Math.max(open.summary.csn, this.#config.holder.summary().csn - 1) : open.summary.csn;`,
  },
  {
    name: 'saved-too-early',
    what: 'a receipt says saved when the write has only been started',
    breaks: 'no saved update is lost',
    file: `${sdk}/replica/saving.ts`,
    find: '    this.#config.out.persist(flatMapped(this.#batch, (change) => change.ops), this.#token);',
    put: `    this.#config.out.persist(flatMapped(this.#batch, (change) => change.ops), this.#token);
    for (const change of this.#batch) change.saved?.();`,
  },
  {
    name: 'trimmed-taken-for-empty',
    what: 'the server sends a client only the commits that it still has, although the client also lacks earlier ones',
    breaks: 'a server throws nothing while it serves a client',
    file: `${server}/space/store/recent-log.ts`,
    find: `if (csn + 1 < this.#first) return 'trimmed';`,
    put: 'csn = Math.max(csn, this.#first - 1);',
  },
  {
    name: 'snapshot-of-the-future',
    what: 'a client that receives all rows at once also gets commits that are not chosen yet',
    breaks: "the committed view of … is the server's order",
    file: `${server}/space/client-snapshots.ts`,
    find: 'return this.#held.head.csn <= this.#source.chosenCsn() ? this.#held : undefined;',
    put: 'return this.#held;',
    without: {
      file: `${server}/space/client-snapshots.ts`,
      find: 'invariant(snapshot.head.csn <= this.#source.chosenCsn(),',
      put: 'invariant(true,',
    },
  },
  {
    name: 'issued-anew-too-early',
    what: 'a replica gives its updates new ids before it knows which of them are settled',
    breaks: 'no request is applied twice',
    faults: POWER_LOSS,
    file: `${sdk}/replica/machine.ts`,
    find: "if (open.isReissueForced || (!open.isWaiting && lost !== 'base-lost')) return true;",
    put: "if (lost !== 'base-lost') return true;",
    // The server recognises an update that comes again under a new id.
    without: {
      file: `${server}/space/ledger/reissued.ts`,
      find: '?? (formerly && this.#originalsOf(formerly).find(isSame));',
      put: ';',
    },
  },
  {
    name: 'rival-taken-for-ours',
    what: 'a replica takes an update that a copy of it has written for its own, because both have the same sequence number',
    breaks: 'a receipt tells the truth',
    file: `${sdk}/replica/log/recent-log.ts`,
    find: 'return lamport === update.lamport\n',
    put: 'return true || lamport === update.lamport\n',
  },
  {
    name: 'deleted-store-half-restored',
    what: 'a replica whose open store was deleted writes it anew without the pending updates',
    breaks: 'no saved update is lost',
    faults: { programs: { isCopied: false, offlineEveryMs: 2_000, store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 1_500, evicted: 0 } } },
    file: `${sdk}/replica/disk/layout.ts`,
    find: '    for (const update of held.tentative) this.updateAdded({ update });\n',
    put: '',
  },
  {
    name: 'blind-to-own-commit-order',
    what: 'a replica does not run later updates again when an own update is committed',
    breaks: 'tentative outcomes are those of a replay',
    file: `${sdk}/replica/log/touch.ts`,
    find: 'return touch !== undefined && this.before(touch, rank) !== this.now(touch, rank);',
    put: 'return touch !== undefined && touch.oldBase !== this.now(touch, rank) && rank > 3;',
  },
  {
    name: 'needs-decided-by-the-author-alone',
    what: 'the server executes an update although it depends on a rejected one',
    breaks: 'an update that depends on a rejected one is rejected, and no other',
    file: `${server}/space/decision.ts`,
    find: 'refusalByNeeds(update.needs, ',
    put: 'refusalByNeeds(undefined, ',
  },
  {
    name: 'needs-forgotten-at-a-restart',
    what: 'the server takes an update for applied that it rejected before its restart',
    breaks: 'tentative outcomes are those of a replay',
    faults: { ...DEPENDENT, servers: { crashEveryMs: 1_000 } },
    file: `${sdk}/model/run/needs.ts`,
    find: 'if (!this.#hasLooked) this.#look();',
    put: 'this.#floors.clear();',
  },
  {
    name: 'needs-asked-once',
    what: 'a replica does not reject a pending update when the update on which it depends is rejected',
    breaks: 'tentative outcomes are those of a replay',
    faults: DEPENDENT,
    file: `${sdk}/replica/log/layers.ts`,
    find: '(entry.update.needs !== undefined && !sameValue(refusalOf(layers, entry), entry.refusal));',
    put: '(sameValue === undefined && entry.refusal !== refusalOf(layers, entry));',
  },
  {
    name: 'upgrader-skipped',
    what: 'a mutation gets arguments of an older version without conversion',
    breaks: 'each update is applied once',
    file: `${sdk}/model/run/parse-args.ts`,
    find: 'migrated = copyValue(result);',
    put: 'migrated = copyValue(migrated);',
  },
  {
    name: 'rows-migrated-twice',
    what: 'a new leader migrates rows again that were migrated before',
    breaks: 'a row is migrated once',
    file: `${server}/space/running/migrate.ts`,
    find: "until: [lastTable, lastKey] = ['', undefined] } = form;",
    put: "} = form, lastTable = '', lastKey = undefined;",
  },
  {
    name: 'migrated-rows-kept',
    what: 'a client that is newer than the server stores the rows that it has migrated to show them, and migrates them again',
    breaks: 'no acknowledged commit is lost',
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'shown === entry.effects ? effects : entry.effects, body);',
    put: 'effects, body);',
  },
  {
    name: 'outcomes-not-kept',
    what: 'the server keeps no outcomes, so a rejected update counts as applied when its commit is deleted',
    breaks: 'a receipt tells the truth',
    file: `${server}/space/ledger/outcomes.ts`,
    find: "if (outcome.kind === 'applied' && madeAt === undefined && rerun === undefined) return;",
    put: 'return;',
  },
  {
    name: 'outcomes-not-believed',
    what: 'a replica ignores the outcomes that it receives together with all rows, and asks its user instead',
    breaks: 'an author learns the outcome of each update',
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'isComplete: outcomesSince <= state.csn,',
    put: 'isComplete: false,',
  },
  {
    name: 'inbox-in-memory',
    what: 'a replica shows a conflict and does not save it',
    breaks: 'users hear what a restored server has forgotten',
    file: `${sdk}/replica/space/settlement.ts`,
    find: '    changes.conflictPut(record);\n',
    put: '',
  },
  {
    name: 'rolled-back-unsaid',
    what: 'a replica silently drops updates that a restored server has forgotten',
    breaks: 'users hear what a restored server has forgotten',
    file: `${sdk}/replica/identity/history-change.ts`,
    find: 'if (gone !== undefined) this.#rollBack(gone, before);',
    put: 'void gone;',
  },
  {
    name: 'rolled-back-uncounted',
    what: 'a replica reports only those forgotten updates whose commits it still has',
    breaks: 'users hear what a restored server has forgotten',
    faults: { ...RESTORED, keptEntries: 4 },
    file: `${sdk}/replica/identity/rolled-back.ts`,
    find: 'forgotten += seq - used;',
    put: 'void used;',
  },
  {
    name: 'own-commits-trimmed',
    what: 'a replica drops its own commits with the others when its log is too large',
    breaks: 'own commits outlast the trimming of the log',
    faults: { keptChars: 2_000 },
    file: `${sdk}/replica/space/settlement.ts`,
    find: '[...kept.older, ...dropped]',
    put: '[...dropped]',
  },
  {
    name: 'older-commits-unsaved',
    what: 'a replica keeps its older own commits only in memory',
    breaks: 'own commits outlast the trimming of the log',
    faults: { ...MANY_COMMITS, restore: undefined },
    file: `${sdk}/replica/disk/layout.ts`,
    find: 'if (entry.csn > this.#trimmed) this.#older.add(entry);',
    put: 'void entry;',
  },
  {
    name: 'restored-and-issued-anew',
    what: 'a replica sends an update again that the restored server has',
    breaks: 'no request is applied twice',
    faults: RESTORED,
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'const isSettled = id.seq <= ledger.seqOf(id.replica);',
    put: 'const isSettled = !isNewHistory && id.seq <= ledger.seqOf(id.replica);',
    without: {
      file: `${server}/space/ledger/reissued.ts`,
      find: '?? (formerly && this.#originalsOf(formerly).find(isSame));',
      put: ';',
    },
  },
  {
    name: 'bundle-brought',
    what: 'everybody who looks at a bundle sends the updates that its author had read from a file',
    breaks: 'no request is applied twice',
    faults: FILES,
    file: `${sdk}/protocol/exchange/bundle.ts`,
    find: 'message.updates.map(({ rescued: _, ...update }) =>',
    put: 'message.updates.map((update) =>',
  },
  {
    name: 'resumed-at-the-wrong-row',
    what: 'a transfer of all rows that was cut off continues one row too late',
    breaks: "the committed view of … is the server's order",
    file: `${sdk}/protocol/exchange/transfer-sender.ts`,
    find: 'let from = held < rows.length ? held : 0;',
    put: 'let from = held < rows.length ? held : 0; if (from > 0) lines.splice(from, 1);',
    without: {
      file: `${sdk}/protocol/exchange/transfer-receiver.ts`,
      find: 'if (!more && pageHash(table, encodeRows(rows)) !== hash) {',
      put: 'if (false) {',
    },
  },
  {
    name: 'forgotten-by-its-author',
    what: 'updates from a file keep their ids although their author has used these for other updates',
    breaks: 'an update from a file is committed',
    faults: {
      restore: undefined, titleChars: 0, mutateEveryMs: 1_000,
      programs: { count: 2, isCopied: true, offlineEveryMs: 3_000, files: { everyMs: 200, bundles: 0, people: 1 } },
    },
    file: `${sdk}/features/export/rescued-space.ts`,
    find: '    adoptUnknown(updates, replica);\n    adoptUnknown(dropped, replica);\n',
    put: '    void dropped;\n',
  },
  {
    name: 'newer-update-refused-for-good',
    what: 'a server that went back to an older version of the app executes an update of the newer version',
    breaks: 'no update is rejected because of its version',
    file: `${server}/space/admission.ts`,
    find: 'if (context.isExpendable !== true && this.needsNewerApp(update, author)) {',
    put: 'if (isNewer(update, this.#parts.app) && false) {',
  },
  {
    name: 'issued-anew-in-the-present-version',
    what: 'an update of an older version gets a new id and the present version, but keeps its old arguments',
    breaks: 'each update is applied once',
    file: `${sdk}/replica/identity/reissue.ts`,
    find: 'const { name, version, args, at, needs, app, order } = old.update;',
    put: `const { name, args, at, needs, app, order } = old.update;
    const version = state.runner.app.definitions.get(name)?.version ?? 1;`,
  },
  {
    name: 'undo-in-memory',
    what: 'a replica does not save how an update can be undone',
    breaks: 'an applied update can be undone',
    faults: DEPENDENT,
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'changes.undoPut(record);',
    put: '',
  },
  {
    name: 'undo-of-any-outcome',
    what: 'the server applies an undo although its update has taken an alternative since',
    breaks: 'an undo applies only to the outcome for which it was made',
    faults: DEPENDENT,
    file: `${server}/space/actor.ts`,
    find: 'this.#refusals.standingOf(id, neededBy?.needs);',
    put: 'this.#refusals.standingOf(id);',
  },
  {
    name: 'undo-not-migrated',
    what: 'a newer version of the app uses an inverse that an older version has saved, without conversion',
    breaks: 'each update is applied once',
    faults: { ...DEPENDENT, turmoilMs: 10_000, app: { pins: 0.4, upgradeAtMs: 4_000, newer: 1, serverAtMs: 4_000, changed: 0.5, restarts: 2 } },
    file: `${sdk}/replica/space/taking-back.ts`,
    find: 'args: state.runner.migrate(record) };',
    put: 'args: record.args };',
  },
  {
    name: 'undo-done-twice',
    what: 'undoing one update twice writes two undos',
    breaks: 'an update is undone once',
    file: `${sdk}/replica/space/taking-back.ts`,
    find: 'if (done !== undefined) return done;',
    put: 'if (done !== undefined && log.get(id) === undefined) return done;',
  },
  {
    name: 'reissued-stays-in-bundle-reader',
    what: 'a replica that gets all rows goes on showing an update from a bundle that was committed under a new id',
    breaks: 'everything settles once the faults are over',
    faults: {
      restore: undefined, app: {}, keptEntries: 4, turmoilMs: 1_500, mutateEveryMs: 500, burst: 8, titleChars: 0,
      programs: {
        isCopied: true, powerLoss: 0, offlineEveryMs: 700, files: { everyMs: 40, bundles: 1, people: 3 },
        runs: { everyMs: 0, activeMax: 1_000 },
        store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
      },
    },
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'if (isReissued || context.csn < deletedCsn)',
    put: 'if (context.csn < deletedCsn)',
  },
];

export const ONE_SERVER_BUGS: readonly PlantedBug[] =
  inScene({ servers: 1, browsers: 0 }, bugs);
