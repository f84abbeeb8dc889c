package ledger;

import io.vertx.core.Vertx;
import java.io.IOException;
import ledger.Entry.Kind;

/** A data member without the vertx-mesh jar, which keeps sending requests to {@code billing}. */
public final class PlainClient {

  private PlainClient() {}

  /** Runs until its input is closed. */
  public static void main(String[] arguments) throws IOException {
    if (ClassLoader.getSystemResource("dev/vertxmesh/Mesh.class") != null) {
      throw new IllegalStateException("vertx-mesh is on the class path");
    }
    Ledger ledger = new Ledger();
    Vertx vertx = PlainVertx.join();
    vertx.setPeriodic(
        100,
        timer ->
            vertx
                .eventBus()
                .<String>request("billing", "")
                .onSuccess(reply -> ledger.write(Kind.ANSWERED, "plain", reply.body()))
                .onFailure(cause -> ledger.write(Kind.FAILED, "plain", cause.toString())));
    ledger.write(Kind.DONE, "start", "");
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }
}
