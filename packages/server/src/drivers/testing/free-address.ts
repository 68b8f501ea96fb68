import { freePort } from '../../../../../test/shared/bench/free-ports.js';

export const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
