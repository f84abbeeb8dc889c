package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.EntityStore;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.tracing.TracingPolicy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The spans of durable entities. */
@Tag("slow")
@Timeout(90)
class StoredCallTracingTest {

  interface Post {
    Future<Void> forward(String text);

    Future<Void> keep(String text);
  }

  private static final class Office extends VerticleBase implements Post {
    private final EntityState<String> state;

    Office(EntityState<String> state) {
      this.state = state;
    }

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Post.class, this);
    }

    @Override
    public Future<Void> forward(String text) {
      return state.send("post", Post.class, "second").keep(text);
    }

    @Override
    public Future<Void> keep(String text) {
      state.set(text);
      return Future.succeededFuture();
    }
  }

  private final RecordedSpans spans = new RecordedSpans();
  private final Vertx vertx = spans.tracedVertx().build();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private Post firstOffice() {
    Mesh mesh =
        Mesh.create(
            vertx, new MeshOptions().arbiter(Arbiter.alone()).store(EntityStore.inMemory()));
    mesh.onDemand("post", String.class, Office::new).await();
    return mesh.proxy(
        "post", Post.class, "first", new DeliveryOptions().setTracingPolicy(TracingPolicy.ALWAYS));
  }

  @Test
  void storedCallContinuesTheTraceOfItsSender() {
    firstOffice().forward("letter").await();

    SpanData turn = spans.finished("SERVER Post.forward");
    SpanData sent = spans.finished("CLIENT Post.keep");
    SpanData received = spans.finished("SERVER Post.keep");
    assertThat(sent.getParentSpanId()).isEqualTo(turn.getSpanId());
    assertThat(received.getParentSpanId()).isEqualTo(sent.getSpanId());
    assertThat(received.getTraceId()).isEqualTo(turn.getTraceId());
  }

  @Test
  void turnThatIsNotStoredHasAFailedSpan() {
    assertThatThrownBy(firstOffice().keep("\0")::await).hasMessageContaining("NUL");

    assertThat(spans.finished("SERVER Post.keep").getEvents())
        .singleElement()
        .satisfies(event -> assertThat(event.getAttributes().toString()).contains("NUL"));
  }
}
