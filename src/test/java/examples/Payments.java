package examples;

// tag::typed-calls[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

final class Payments {
  record Payment(String customer, long cents) {}

  interface Billing {
    Future<Long> book(Payment payment);
  }

  static final class BillingVerticle extends VerticleBase implements Billing {
    private long revenue;

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Billing.class, this);
    }

    @Override
    public Future<Long> book(Payment payment) {
      revenue += payment.cents();
      return Future.succeededFuture(revenue);
    }
  }

  static Future<Long> pay(Mesh mesh) {
    return mesh.singleton("billing", BillingVerticle::new)
        .map(singleton -> singleton.proxy(Billing.class))
        .compose(billing -> billing.book(new Payment("ada", 1200)));
  }
}
// end::typed-calls[]
