/**
 * Marks a text that only the app's programmer needs: that of a mistake in the app's code, a broken
 * invariant or a malformed field. A page that is built for production leaves these texts out,
 * because bundlers replace this file with explain.browser.ts. Servers and other programs always
 * have them.
 *
 * Don't mark the text of an error that depends on users' data or on the device, because a report
 * from the field must name its cause.
 */

/**
 * Pass a function if the text has variable parts, which a bundler would otherwise keep. In such a
 * page the result is undefined, so use it only for the message of an `OxbowError`.
 */
export function explain(text: string | (() => string)): string {
  return typeof text === 'string' ? text : text();
}
