/**
 * The routes for calls set this header. Without it, a gateway's JSON with a `code` such as
 * `forbidden` could not be told from a refusal of the server.
 */
export const OWN_ANSWER_HEADER = 'Oxbow-Answer';

/**
 * Gateways use these codes, too. So a refused file request with one of them also has
 * `from: 'oxbow'`.
 */
export const isCommonCode = (code: string): boolean => code === 'forbidden' || code === 'bad-request';
