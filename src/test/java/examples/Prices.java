package examples;

import io.vertx.circuitbreaker.CircuitBreaker;
import io.vertx.circuitbreaker.CircuitBreakerOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.sqlclient.Pool;

/** Shares a pool of {@code main}, and owns its circuit breaker and its subscription. */
public abstract class Prices extends VerticleBase {

  private final Pool pool;
  private final String redisUrl;
  private final CircuitBreakerOptions breakerOptions =
      new CircuitBreakerOptions().setMaxFailures(1);
  private CircuitBreaker breaker;
  private Redis redis;

  protected Prices(Pool pool, String redisUrl) {
    this.pool = pool;
    this.redisUrl = redisUrl;
  }

  // tag::own-resources[]
  @Override
  public Future<?> start() {
    breaker = CircuitBreaker.create("prices", vertx, breakerOptions);
    redis = Redis.createClient(vertx, redisUrl);
    Request subscribe = Request.cmd(Command.SUBSCRIBE, "prices");
    return redis.connect().compose(connection -> connection.handler(this::onPrice).send(subscribe));
  }

  // end::own-resources[]

  protected abstract void onPrice(Response message);

  public Future<?> query(String sql) {
    return breaker.execute(() -> pool.query(sql).execute());
  }
}
