/** The library's own JavaScript. Its imports of `expo` and `react-native` get expo-native.js. */
import { basename, dirname } from 'node:path';
import { openDatabaseAsync } from 'expo-sqlite/build/SQLiteDatabase.js';

export const openDatabase = (path) => openDatabaseAsync(basename(path), {}, dirname(path));

/** What the manual imports from the library. */
export const importsIn = (folder) => ({ openDatabaseAsync: (name) => openDatabaseAsync(name, {}, folder) });
