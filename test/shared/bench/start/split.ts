/** The start of the app with its long texts in a second space. */
import { startWith } from './oxbow-steps.js';

startWith('lists', 'texts');
