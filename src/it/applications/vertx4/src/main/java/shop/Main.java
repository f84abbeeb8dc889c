package shop;

import io.vertx.core.Vertx;

/** Starts the servers on a default Vert.x. */
public final class Main {

  private Main() {}

  public static void main(String[] arguments) {
    Servers.deploy(Vertx.vertx(), arguments, router -> {});
  }
}
