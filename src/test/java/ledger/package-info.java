/**
 * A clustered application with its own {@code main}, whose verticles record all their work in a
 * ledger. It uses only the public API, and {@code src/it/frameworks} compiles it too.
 */
package ledger;
