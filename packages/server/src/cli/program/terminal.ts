/** The commands print by these functions, because users may have chosen parts of the text. */
import { printable } from '../../drivers/process/printable.js';

export const say = (text: string): void => console.log(printable(text));
export const complain = (text: string): void => console.error(printable(text));
