/** Planted bugs around releases of an app that are shipped and taken back (../releases/). */
import type { PlantedBug } from './planted-bug.js';

const home = { releases: 1 };
const VALUE = 'each field has its last confirmed value';
const SOUND = 'sound work is not rejected';
const STOPS = 'a rollback stops only what it must';

export const RELEASE_BUGS: readonly PlantedBug[] = [
  {
    name: 'unknown-fields-are-stripped',
    what: 'an older release erases the fields that it does not know',
    breaks: VALUE, home,
    file: 'packages/sdk/src/model/rows/table-access.ts',
    find: 'result.ok && keepsAll(Object(result.value), input, update)',
    put: 'result.ok',
  },
  {
    name: 'newer-enum-value-blocks-edits',
    what: 'an edit is rejected because of a value that it does not touch',
    breaks: SOUND, home,
    file: 'packages/sdk/src/model/rows/stored-values.ts',
    find: 'return source !== undefined;',
    put: 'return false;',
  },
  {
    name: 'all-newer-updates-wait',
    what: 'a server holds back every update of a newer release',
    breaks: STOPS, home,
    file: 'packages/server/src/space/admission.ts',
    find: "ran.kind === 'stopped' || !ran.result",
    put: 'true',
  },
  {
    name: 'newer-argument-is-dropped',
    what: 'a server runs a newer update without the argument that it does not know',
    breaks: VALUE, home,
    file: 'packages/sdk/src/model/run/newer-update.ts',
    find: 'withStripped(parsed.args, given) === parsed.args',
    put: 'true',
  },
  {
    name: 'space-records-the-app-version',
    what: 'taking back a release without a step closes its new spaces',
    breaks: STOPS, home,
    file: 'packages/server/src/space/running/migrate.ts',
    find: 'formFor(app, lastStep(app))',
    put: 'formFor(app, app.version)',
  },
  {
    name: 'waiting-update-is-not-reported',
    what: 'a page does not report an update that waits for a newer server',
    breaks: 'the author hears of work that waits', home,
    file: 'packages/sdk/src/host/stall-report.ts',
    find: "'update-newer', ",
    put: '',
  },
  {
    name: 'waiting-update-is-not-logged',
    what: 'a server does not warn of an update that waits for a newer app',
    breaks: 'the operator hears of work that waits', home,
    file: 'packages/server/src/group/served-client.ts',
    find: "code === 'update-newer'",
    put: 'false',
  },
  {
    name: 'any-release-leads-the-tabs',
    what: 'a tab keeps the lead although another one suits the server better',
    breaks: 'the tab that suits the server leads', home,
    file: 'packages/sdk/src/features/tabs/tab-host.ts',
    find: "['the start'], suitsBetter)",
    put: "['the start'])",
  },
  {
    name: 'failed-row-is-not-tried-again',
    what: 'a corrected step never reaches the row that had failed',
    breaks: VALUE, home,
    file: 'packages/server/src/space/actor.ts',
    find: '[...failedRowsOf(this.#tables)]',
    put: '[]',
  },
  {
    name: 'failed-row-can-be-edited',
    what: 'an edit gives a row that has failed its step the defaults of the new schema',
    breaks: VALUE, home,
    file: 'packages/sdk/src/model/rows/table-access.ts',
    find: 'this.#part.mustBeMigrated(text, old);',
    put: '',
  },
  {
    name: 'failed-row-can-be-read',
    what: 'a mutation computes a value from a row that has failed its step',
    breaks: 'a computed value comes from converted rows', home,
    file: 'packages/sdk/src/model/rows/table-part.ts',
    find: 'this.mustBeMigrated(key, row);\n    if (this.shape.schema',
    put: 'if (this.shape.schema',
  },
  {
    name: 'old-values-overwrite-converted-ones',
    what: 'a form that showed a failed row is saved after the correction',
    breaks: VALUE, home,
    file: 'packages/server/src/space/decision.ts',
    find: 'update.context.sawFailedRow &&',
    put: 'false &&',
  },
  {
    name: 'misread-rows-are-saved',
    what: 'a server takes what an old page has computed from migrated rows',
    breaks: VALUE, home,
    file: 'packages/server/src/space/decision.ts',
    find: '!isBelowMinVersion(update, this.#config.app)',
    put: 'true',
  },
  {
    name: 'min-version-rejects-earlier-work',
    what: 'a server rejects what an old page did before the migration',
    breaks: SOUND, home,
    file: 'packages/server/src/space/running/old-pages.ts',
    find: ' && hadMigratedRows(update, used)',
    put: '',
  },
];
