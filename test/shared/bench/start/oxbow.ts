/** The start of the app with all its rows in one space. */
import { startWith } from './oxbow-steps.js';

startWith('team');
