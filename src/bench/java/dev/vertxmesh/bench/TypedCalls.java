package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/** The typed calls of {@link ShardingJob}, and asks that carry the same JSON. */
final class TypedCalls {

  record Trade(int id, String kind, String text) {}

  /** A bean with the JSON of a {@link Trade}. */
  public static final class TradeBean {
    private int id;
    private String kind;
    private String text;

    public int getId() {
      return id;
    }

    public void setId(int id) {
      this.id = id;
    }

    public String getKind() {
      return kind;
    }

    public void setKind(String kind) {
      this.kind = kind;
    }

    public String getText() {
      return text;
    }

    public void setText(String text) {
      this.text = text;
    }
  }

  interface Trades {
    Future<Trade> echo(Trade trade);

    Future<TradeBean> bean(TradeBean trade);
  }

  private final Trade trade = AskRole.body().mapTo(Trade.class);
  private final TradeBean bean = AskRole.body().mapTo(TradeBean.class);
  private ActorMesh typed;
  private ActorMesh plain;

  Future<?> start(Mesh mesh) {
    return Future.all(
        mesh.spread("typed", ShardKeys.SHARDS, Typed::new).map(started -> typed = started),
        mesh.spread("json", ShardKeys.SHARDS, Plain::new).map(started -> plain = started));
  }

  Future<JsonObject> call(JsonObject args) {
    ShardKeys keys = new ShardKeys();
    return new ClosedLoop(args).run(() -> typed.proxy(Trades.class, keys.next()).echo(trade));
  }

  Future<JsonObject> callWithBean(JsonObject args) {
    ShardKeys keys = new ShardKeys();
    return new ClosedLoop(args).run(() -> typed.proxy(Trades.class, keys.next()).bean(bean));
  }

  Future<JsonObject> ask(JsonObject args) {
    ShardKeys keys = new ShardKeys();
    DeliveryOptions echo = new DeliveryOptions().addHeader("action", "echo");
    return new ClosedLoop(args)
        .run(() -> plain.askKey(keys.next(), JsonArray.of(toJson()), JsonObject.class, echo));
  }

  private JsonObject toJson() {
    return JsonObject.of("id", trade.id(), "kind", trade.kind(), "text", trade.text());
  }

  private static final class Typed extends VerticleBase implements Trades {
    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Trades.class, this);
    }

    @Override
    public Future<Trade> echo(Trade trade) {
      return Future.succeededFuture(trade);
    }

    @Override
    public Future<TradeBean> bean(TradeBean trade) {
      return Future.succeededFuture(trade);
    }
  }

  private static final class Plain extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(
              MeshContext.of(context).inbox(),
              (Message<JsonArray> ask) -> ask.reply(ask.body().getJsonObject(0)))
          .completion();
    }
  }
}
