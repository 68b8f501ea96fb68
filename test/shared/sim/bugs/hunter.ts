/**
 * A worker thread that runs the simulation with one random seed after the other, until a planted
 * bug shows.
 */
import { runSeed } from '../run.js';
import { huntWith } from './quarry.js';

huntWith((seed, scene) => runSeed(seed, scene === undefined ? {} : { scene }).violation);
