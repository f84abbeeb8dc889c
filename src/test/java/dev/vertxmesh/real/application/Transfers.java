package dev.vertxmesh.real.application;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ledger.wallets.Teller;
import ledger.wallets.Teller.Outcome;
import ledger.wallets.Wallet;

/** The ledger that the callers of the bank keep, and its comparison with the wallets. */
final class Transfers {

  /**
   * One transfer, with times in milliseconds.
   *
   * @param answer the version that has confirmed it, or its failure
   */
  record Transfer(
      String id,
      String node,
      String payer,
      String payee,
      long cents,
      long asked,
      Outcome outcome,
      long answered,
      String answer) {

    boolean isConfirmed() {
      return outcome == Outcome.CONFIRMED;
    }

    boolean hasFailed() {
      return outcome == Outcome.NOT_PROCESSED || outcome == Outcome.UNCERTAIN;
    }

    Transfer with(Outcome known, long time, String text) {
      return new Transfer(id, node, payer, payee, cents, asked, known, time, text);
    }

    int timesPaid(Map<String, JsonObject> wallets) {
      return timesIn(wallets.get(payer), "paid");
    }

    private int timesIn(JsonObject wallet, String list) {
      return wallet == null ? 0 : Collections.frequency(wallet.getJsonArray(list).getList(), id);
    }
  }

  private final Path file;
  private final Map<String, Transfer> transfers = new LinkedHashMap<>();
  private long offset;

  Transfers(Path directory) throws IOException {
    file = Files.createFile(directory.resolve(Teller.LEDGER));
  }

  /** The transfers that were asked for at that time or later. */
  List<Transfer> since(long millis) {
    try (InputStream input = Files.newInputStream(file)) {
      input.skipNBytes(offset);
      String text = new String(input.readAllBytes(), UTF_8);
      String lines = text.substring(0, text.lastIndexOf('\n') + 1);
      offset += lines.getBytes(UTF_8).length;
      lines.lines().forEach(this::add);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return transfers.values().stream().filter(one -> one.asked() >= millis).toList();
  }

  List<Transfer> failedSince(long millis) {
    return since(millis).stream().filter(Transfer::hasFailed).toList();
  }

  private void add(String line) {
    String[] words = line.split(" ", 4);
    String id = words[0];
    Outcome outcome = Outcome.valueOf(words[1]);
    long time = Long.parseLong(words[2]);
    if (outcome == Outcome.ASKED) {
      String[] order = words[3].split(" ", 4);
      long cents = Long.parseLong(order[3]);
      transfers.put(
          id, new Transfer(id, order[0], order[1], order[2], cents, time, outcome, 0, ""));
    } else {
      transfers.put(id, transfers.get(id).with(outcome, time, words[3]));
    }
  }

  /**
   * Checks that each transfer has happened on both sides or on neither: once if it was confirmed,
   * never if it was not processed, and otherwise at most once. No other money has moved.
   */
  void assertMatch(Map<String, JsonObject> wallets) {
    List<String> wrong = new ArrayList<>();
    Map<String, Long> gains = new HashMap<>();
    for (Transfer transfer : since(0)) {
      int paid = transfer.timesPaid(wallets);
      int received = transfer.timesIn(wallets.get(transfer.payee()), "received");
      int least = transfer.isConfirmed() ? 1 : 0;
      int most = transfer.outcome() == Outcome.NOT_PROCESSED ? 0 : 1;
      if (paid != received || paid < least || paid > most) {
        wrong.add("paid %s times, and received %s times: %s".formatted(paid, received, transfer));
      }
      gains.merge(transfer.payer(), -paid * transfer.cents(), Long::sum);
      gains.merge(transfer.payee(), received * transfer.cents(), Long::sum);
    }
    wallets.forEach(
        (id, wallet) -> {
          long gain = Optional.ofNullable(gains.get(id)).orElse(0L);
          if (wallet.getLong("cents") != Wallet.OPENING_CENTS + gain) {
            wrong.add("%s should have gained %s: %s".formatted(id, gain, wallet));
          }
        });
    assertThat(wrong.stream().limit(10)).as("%s differences", wrong.size()).isEmpty();
    assertThat(wallets.values().stream().mapToLong(wallet -> wallet.getLong("cents")).sum())
        .as("all money")
        .isEqualTo(wallets.size() * Wallet.OPENING_CENTS);
  }
}
