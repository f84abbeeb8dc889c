package ledger;

import java.io.IOException;

/** A {@link Counter} that a proc creates from the name of its class. */
public final class HostedCounter extends Counter {

  /** Writes to the ledger that the system properties of the proc name. */
  public HostedCounter() throws IOException {
    super(new Ledger());
  }
}
