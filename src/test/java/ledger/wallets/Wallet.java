package ledger.wallets;

import io.vertx.core.Future;

/** The calls of one durable wallet. */
public interface Wallet {

  String NAME = "wallets";
  long OPENING_CENTS = 1_000_000;

  /** Each state and each argument has this text, which no log may show. */
  String PRIVATE = "confidential";

  /** The deposits of this wallet fail while the file {@link #BROKEN} exists. */
  String FAILS = "fails";

  /** The deposits of this wallet never complete while the file {@link #BROKEN} exists. */
  String HANGS = "hangs";

  String BROKEN = "broken";

  Future<Void> open();

  /** Answers the version of the application that has made the payment. */
  Future<Integer> pay(String transfer, String payee, long cents);

  Future<Void> deposit(String transfer, long cents);

  Future<Long> cents();

  Future<Void> setMemo(String text);

  Future<Void> setAlarm(long epochMillis);

  Future<Void> ring();

  /** Sends a letter, which takes its receiver some time to read. */
  Future<Void> post(String receiver, String letter);

  Future<Void> read(String letter);
}
