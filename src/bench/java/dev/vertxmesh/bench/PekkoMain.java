package dev.vertxmesh.bench;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;

/** The main class of a JVM of Pekko: joins its cluster, and passes its orders to the node. */
public final class PekkoMain {

  /**
   * The shortest wait of the split-brain resolver that Pekko's manual advises; the default is 20 s.
   */
  static final String SHORTEST_WAIT = "pekko.cluster.split-brain-resolver.stable-after=7s";

  /** What Pekko's manual requires: a serializer and a downing provider. */
  private static final String SETTINGS =
      """
      pekko {
        loglevel = WARNING
        actor.provider = cluster
        actor.serialization-bindings { "dev.vertxmesh.bench.PekkoMessage" = jackson-cbor }
        remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
        cluster.downing-provider-class = "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider"
      }
      """;

  private PekkoMain() {}

  /** Pekko's defaults, overridden by the required settings, {@code more}, and system properties. */
  static Config config(String more) {
    return ConfigFactory.defaultOverrides()
        .withFallback(ConfigFactory.parseString(SETTINGS + more))
        .withFallback(ConfigFactory.defaultReference())
        .resolve();
  }

  /**
   * Runs it until its input ends; then it leaves.
   *
   * @param arguments its name, and the address of a member to join if it is not the first
   */
  public static void main(String[] arguments) throws Exception {
    Orders orders = Orders.ofProcess();
    Promise<Void> up = Promise.promise();
    ActorSystem<PekkoMessage> system =
        ActorSystem.create(PekkoNode.named(arguments[0], up), "bench", config(SHORTEST_WAIT));
    Cluster cluster = Cluster.get(system);
    String own = cluster.selfMember().address().toString();
    cluster
        .manager()
        .tell(Join.create(AddressFromURIString.parse(arguments.length > 1 ? arguments[1] : own)));
    up.future().toCompletionStage().toCompletableFuture().join();
    orders.isUp(List.of(own, ActorRefResolver.get(system).toSerializationFormat(system)));
    orders.obey(
        (name, args) -> {
          Promise<JsonObject> answer = Promise.promise();
          system.tell(new PekkoNode.Order(name, args, answer));
          return answer.future();
        });
    System.exit(0);
  }
}
