/**
 * The routes for calls set this header. Without it, a gateway's JSON with a `code` such as
 * `forbidden` could not be told from a refusal of the server.
 */
export const OWN_ANSWER_HEADER = 'Oxbow-Answer';
