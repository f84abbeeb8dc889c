package examples;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import examples.Payments.Billing;
import examples.Payments.Payment;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.DeliveryOptions;

/** A verticle that calls another, through a proxy. */
final class Checkout extends VerticleBase implements Billing {

  private final Billing billing;

  Checkout(Billing billing) {
    this.billing = billing;
  }

  static Future<ActorMesh> deploy(Mesh mesh) {
    // tag::proxy-argument[]
    Billing billing = mesh.proxy("billing", Billing.class);
    return mesh.supervise("checkout", () -> new Checkout(billing));
    // end::proxy-argument[]
  }

  static Billing patient(Mesh mesh) {
    // tag::proxy-options[]
    DeliveryOptions patiently = new DeliveryOptions().setSendTimeout(300_000);
    return mesh.proxy("billing", Billing.class, patiently);
    // end::proxy-options[]
  }

  @Override
  public Future<?> start() {
    return MeshContext.of(context).serve(Billing.class, this);
  }

  @Override
  public Future<Long> book(Payment payment) {
    return billing.book(payment);
  }

  /** A verticle that needs the handle of others. */
  static final class Monitor extends VerticleBase {

    volatile ActorMesh devices;

    // tag::find-in-start[]
    @Override
    public Future<?> start() {
      return Mesh.create(vertx).findActors("devices").onSuccess(found -> devices = found);
    }
    // end::find-in-start[]
  }
}
