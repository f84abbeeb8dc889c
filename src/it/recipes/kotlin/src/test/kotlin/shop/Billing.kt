package shop

// tag::kotlin-recipe[]
import dev.vertxmesh.Mesh
import dev.vertxmesh.MeshContext
import io.vertx.core.Future
import io.vertx.kotlin.coroutines.CoroutineVerticle
import io.vertx.kotlin.coroutines.coAwait
import io.vertx.kotlin.coroutines.vertxFuture

data class Payment(val customer: String, val cents: Long)

interface Billing {
  fun book(payment: Payment): Future<Long>
}

class BillingVerticle : CoroutineVerticle(), Billing {
  private var revenue = 0L

  override suspend fun start() {
    MeshContext.of(vertx.orCreateContext).serve(Billing::class.java, this).coAwait()
  }

  override fun book(payment: Payment): Future<Long> = vertxFuture(this) {
    require(payment.cents > 0) { "the amount must be positive" }
    revenue += payment.cents
    revenue
  }
}

suspend fun billing(mesh: Mesh): Billing =
  mesh.singleton("billing", ::BillingVerticle).coAwait().proxy(Billing::class.java)
// end::kotlin-recipe[]
