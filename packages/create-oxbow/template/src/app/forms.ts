/** The app's forms. A row can have several, and they can share a mutation. */
import { defineForm } from '@oxbow/sdk/forms';
import app from './app.ts';

export const jobForm = defineForm(app, {
  name: 'job',
  row: (tx, id) => tx.job.get(id),
  edit: 'edit',
  fields: ['title', 'due', 'helper'],
});

export const shiftForm = defineForm(app, {
  name: 'shift',
  row: (tx, id) => tx.shift.get(id),
  create: 'addShift',
  fields: ['job', 'hours', 'days'],
});

/**
 * List each form here, and render it in List.tsx. The notice about a refused change reopens the
 * first one that has all of its fields, so put a small form before a large one for the same row.
 */
export const FORMS = [jobForm, shiftForm];
