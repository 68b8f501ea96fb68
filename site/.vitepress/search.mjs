// How the site's search reads words and ranks pages. People type questions ("why does nothing
// sync?"), so filler words are dropped, endings are cut off, and guides rank above reference pages.
//
// VitePress sends these functions to the browser as text, so they cannot use anything outside them.

/**
 * Splits a text into words. A name from code, such as `openReplica`, `store-in-use` or `--data`,
 * also becomes a term of its own that starts with `#`, so that a plain word never matches it.
 */
function tokenize(text) {
  const plain = text
    .replace(/\b(?:log|sign)(?:s|ged|ging|ed|ing)?[ -]?(in|out)\b/gi, 'log$1')
    .replace(/['’](?:s|t|re|ve|ll)\b/g, '');
  const names = plain.match(/(?:--)?[\p{L}\p{N}]+(?:[-_][\p{L}\p{N}]+)*/gu) ?? [];
  return names.flatMap((name) => {
    const words = name.toLowerCase().split(/[-_]+/).filter((word) => word !== '');
    return /[-_]|[a-z][A-Z]/.test(name) ? [...words, `#${name.toLowerCase()}`] : words;
  });
}

/** Drops filler words, and reduces "deleted", "deletes" and "deleting" to the same stem. */
function processTerm(word) {
  const filler = `a an and are be can did do does doesn don for from how i in is isn it me my of on or
    should that the this to what when where which why with you your`.split(/\s+/);
  if (filler.includes(word)) return null;
  if (word.length <= 3 || word.startsWith('#')) return word;
  const singular = word.replace(/ies$/, 'y').replace(/([^s])s$/, '$1');
  return singular.replace(/^(.{5,})ion$/, '$1').replace(/^(.{3,})(?:ing|ed|e)$/, '$1');
}

function boostDocument(id, term, { title, titles }) {
  const isPageTitle = titles.length === 0;
  if (term.startsWith('#')) {
    // The name of an export leads to its section, and a code, flag or metric to the page that lists it.
    if (id.includes('/api/') && term === `#${title.replace(/^\w+ |\(\)$/g, '').toLowerCase()}`) return 20;
    if (/[-_]/.test(term) && /\/(errors|server-errors|flags|metrics)\.html/.test(id)) return 10;
  }
  const isForContributors = /\/(source|internals|decisions)\//.test(id);
  const isListOfLinks = title === 'Next steps';
  if (id.includes('/api/') || isForContributors || isListOfLinks) return 0.2;
  if (/\/(README|errors|(examples|reference)\/[\w/-]+)\.html/.test(id)) return isPageTitle ? 0.6 : 0.2;
  return isPageTitle ? 1.5 : 1;
}

export const miniSearch = {
  options: { tokenize, processTerm },
  searchOptions: {
    boostDocument,
    boost: { title: 5, text: 1, titles: 1 },
    // Only the last word may be unfinished, and only a long word may have a typo.
    prefix: (term, index, terms) => index === terms.length - 1,
    fuzzy: (term) => (term.length > 5 && !term.startsWith('#') ? 1 : false),
  },
};
