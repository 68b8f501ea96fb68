/** The accounts of the demo, which the server tells the page for its buttons to sign in. */
export interface Demo {
  readonly people: readonly { readonly name: string; readonly email: string }[];
  readonly password: string;
}
