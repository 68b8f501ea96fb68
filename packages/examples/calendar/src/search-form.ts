/**
 * The form in which every search compares text, so that "gross" finds "Groß" and "rene" finds
 * "René". It has capitals, because only they spell "ß" as "SS" and have one form of sigma.
 */
export const searchForm = (text: string): string =>
  text.normalize('NFD').replace(/\p{Diacritic}/gu, '').toLowerCase().toUpperCase();
