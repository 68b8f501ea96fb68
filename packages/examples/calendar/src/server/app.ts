/** The app as a server with real sign-in runs it: with the rule of each mutation from rights.ts. */
import { withServerRules, type MutationName } from '@oxbow/sdk';
import { calendar } from '../app.js';
import { RULES } from '../rights.js';

/** A new mutation doesn't compile until rights.ts says who may call it. */
const rules = RULES satisfies Record<MutationName<typeof calendar>, object>;

/** `calendar` itself doesn't declare the need, because the demo and groups run it without roles. */
export const guardedCalendar = withServerRules({ ...calendar, needsServerRules: true }, rules);
