/** A bank of durable wallets, which uses only the API. */
package ledger.wallets;
