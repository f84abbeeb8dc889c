package shop

import dev.vertxmesh.Mesh
import dev.vertxmesh.MeshContext
import io.vertx.core.Future
import io.vertx.core.VerticleBase
import io.vertx.core.Vertx
import io.vertx.core.eventbus.DeliveryOptions
import io.vertx.core.json.JsonArray
import io.vertx.core.json.JsonObject
import kotlin.time.Duration
import kotlin.time.Duration.Companion.milliseconds
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout

data class Secret(val owner: String, private val cents: Long, internal val note: String = "") {
  val label by lazy { "$owner: $cents" }
}

class Wallet(private val cents: Long, val isOpen: Boolean) {
  private var withdrawals = 0

  fun withdraw() = apply { withdrawals++ }

  fun describe() = "$cents $isOpen $withdrawals"
}

class Price(euros: Long) {
  val cents = 100 * euros
}

@JvmInline value class UserId(val text: String)

@JvmInline value class Cents(private val amount: Long)

data class Rental(val user: UserId, val length: Duration, val fee: Cents?, val others: List<UserId>)

data class Tagged(val xRef: String, val tags: List<String>) {
  val unique: Set<String>
    get() = tags.toSet()
}

object Closed

sealed interface Answer {
  data class Paid(val cents: Cents) : Answer

  @JvmInline value class Deferred(val days: Int) : Answer

  data object Declined : Answer
}

/** Each method returns its argument. */
interface Values {
  fun secret(value: Secret) = echo(value)

  fun wallet(value: Wallet) = echo(value)

  fun price(value: Price) = echo(value)

  fun rental(value: Rental) = echo(value)

  fun user(value: UserId) = echo(value)

  fun length(value: Duration) = echo(value)

  fun tagged(value: Tagged) = echo(value)

  fun closed(value: Closed) = echo(value)

  fun answers(value: List<Answer>) = echo(value)
}

private fun <T> echo(value: T): Future<T> = Future.succeededFuture(value)

class ValuesVerticle : VerticleBase(), Values {
  override fun start(): Future<*> = MeshContext.of(context).serve(Values::class.java, this)
}

@Timeout(120)
class ValuesTest {
  private val vertx = Vertx.vertx()
  private val served = Mesh.create(vertx).supervise("values", ::ValuesVerticle).await()
  private val values = served.proxy(Values::class.java)

  @AfterEach
  fun close() {
    vertx.close().await()
  }

  @Test
  fun privatePropertiesArrive() {
    val secret = Secret("ada", 1200, "late")

    assertThat(values.secret(secret).await()).isEqualTo(secret)
    assertThat(values.wallet(Wallet(1200, true).withdraw()).await().describe())
      .isEqualTo("1200 true 1")
  }

  @Test
  fun constructorDoesNotConvertTwice() {
    assertThat(values.price(Price(12)).await().cents).isEqualTo(1200)
  }

  @Test
  fun valueClassesArrive() {
    val rental = Rental(UserId("ada"), 1500.milliseconds, Cents(1200), listOf(UserId("bob")))

    assertThat(values.rental(rental).await()).isEqualTo(rental)
    assertThat(values.rental(rental.copy(fee = null)).await()).isEqualTo(rental.copy(fee = null))
    assertThat(values.user(UserId("ada")).await()).isEqualTo(UserId("ada"))
    assertThat(values.length(Duration.INFINITE).await() == Duration.INFINITE).isTrue()
  }

  @Test
  fun objectsStaySingle() {
    val answers = listOf(Answer.Paid(Cents(1200)), Answer.Deferred(3), Answer.Declined)

    assertThat(values.closed(Closed).await()).isSameAs(Closed)
    assertThat(values.answers(answers).await()).isEqualTo(answers).last().isSameAs(Answer.Declined)
  }

  @Test
  fun dataClassHasTheNamesOfItsProperties() {
    val json = JsonObject("""{"xRef": "a", "tags": ["b"], "unique": ["b"]}""")
    val options = DeliveryOptions().addHeader("action", "tagged")

    assertThat(served.ask(0, JsonArray.of(json), JsonObject::class.java, options).await() == json)
      .isTrue()
  }
}
