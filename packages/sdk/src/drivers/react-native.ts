/** React Native has many of a browser's globals, but some of them do less than their namesakes. */
export const isReactNative = (): boolean => globalThis.navigator?.product === 'ReactNative';
