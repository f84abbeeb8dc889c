package dev.vertxmesh.application.client.messaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.protocol.LocalActor;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SelfCallsTest {

  private static final String MESH = "shop";
  private static final Ranks OWN = Ranks.of(0);
  private static final Ranks OTHER = Ranks.of(1);

  private final Vertx vertx = Vertx.vertx();
  private final Sender sender = new Sender();
  private final Context context = contextOf(sender);
  private final Backlog backlog = new Backlog(Long.MAX_VALUE, 0);
  private final SelfCalls calls = new SelfCalls(context, MESH);

  /** An instance of rank 0, which records the bodies that it is given. */
  private static final class Sender implements LocalActor, LocalActor.Member, CloseHooks.Observer {
    private final List<Object> received = new ArrayList<>();
    private boolean draining = true;

    @Override
    public LocalActor actor() {
      return this;
    }

    @Override
    public String mesh() {
      return MESH;
    }

    @Override
    public int rank() {
      return OWN.first();
    }

    @Override
    public boolean servesKey(String id) {
      return false;
    }

    @Override
    public Optional<DrainingInbox> drainingInbox() {
      return draining
          ? Optional.of((body, bytes, headers, timeoutMillis, outcome) -> received.add(body))
          : Optional.empty();
    }

    @Override
    public void onAdded(Closeable hook) {}

    @Override
    public void onRemoved(Closeable hook) {}

    @Override
    public void onClosing() {}

    @Override
    public void onClosed() {}
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private Context contextOf(Sender observer) {
    Promise<Context> deployed = Promise.promise();
    vertx
        .deployVerticle(
            own -> {
              own.put(CloseHooks.Observer.class, observer);
              deployed.complete(own);
              return Future.succeededFuture();
            })
        .await();
    return deployed.future().result();
  }

  private Part hold(SelfCalls tracker, int number, Ranks ranks) {
    Part part = new FixedCall(number, context, ranks, 600_000).begin();
    tracker.onHeld(part, backlog);
    backlog.add(part);
    return part;
  }

  @Test
  void messagesWaitForThoseThatALinkMayReturnAndArriveInOrder() {
    hold(calls, 2, OWN);
    calls.deliver(OWN);
    hold(calls, 1, OWN);
    calls.deliver(OTHER);

    assertThat(sender.received).containsExactly(1, 2);
    assertThat(backlog.isEmpty()).isTrue();
    assertThat(calls.isEmpty()).isTrue();
  }

  @Test
  void messageThatWasHeldBeforeTheDrainIsDeliveredInIt() {
    sender.draining = false;
    hold(calls, 1, OWN);
    calls.deliver(Ranks.none());
    assertThat(sender.received).isEmpty();

    sender.draining = true;
    calls.deliver(Ranks.none());

    assertThat(sender.received).containsExactly(1);
  }

  @Test
  void messageThatHasLeftTheSearchIsNotDeliveredAgain() {
    hold(calls, 1, OWN).split(OWN);

    calls.deliver(Ranks.none());

    assertThat(sender.received).isEmpty();
    assertThat(calls.isEmpty()).isTrue();
  }

  @Test
  void otherRanksOfAMessageKeepWaiting() {
    hold(calls, 1, OWN.union(OTHER));
    hold(calls, 2, OTHER);

    calls.deliver(Ranks.none());

    assertThat(sender.received).containsExactly(1);
    assertThat(backlog.takeAll()).extracting(Part::ranks).containsExactly(OTHER, OTHER);
  }

  @Test
  void sameRankOfAnotherMeshIsNotTheSender() {
    SelfCalls ofOtherMesh = new SelfCalls(context, "stock");

    hold(ofOtherMesh, 1, OWN);

    assertThat(ofOtherMesh.isEmpty()).isTrue();
  }
}
