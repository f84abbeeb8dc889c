package dev.vertxmesh.platform;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.hazelcast.cluster.Address;
import com.hazelcast.cluster.Member;
import com.hazelcast.config.Config;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.impl.SplitBrainJoinMessage;
import com.hazelcast.internal.cluster.impl.operations.JoinMastershipClaimOp;
import com.hazelcast.internal.cluster.impl.operations.SplitBrainMergeValidationOp;
import com.hazelcast.internal.nio.Packet;
import com.hazelcast.internal.server.ServerConnection;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.spi.impl.operationservice.Operation;
import com.hazelcast.spi.impl.operationservice.impl.responses.NormalResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Finds out whether this cluster and another one have the same {@link MemberDirectory}: they do if
 * a member of each finds the other's registration in its own store. A copy of a store lacks whoever
 * has registered in the other since. A member without a directory lets one of its cluster answer.
 *
 * <p>The question travels as the service name of a claim of mastership. Hazelcast accepts that
 * operation from non-members, and it changes nothing, so a member that does not know the question
 * answers at once, and logs no error.
 */
final class Introductions {

  /** The member attribute with the id of the registration, or {@link #NONE}. */
  private static final String REGISTRATION = "mesh.registration";

  private static final String NONE = "none";

  /** The asker's registration follows. The answer is a sign, and the answerer's registration. */
  private static final String QUESTION = "mesh.introduction.1:";

  private static final String LISTED = "+";
  private static final String UNLISTED = "-";

  /** The answer to an asker without a store. The id of the answerer's master follows. */
  private static final String MASTER = "@";

  /** An answer may need a reading of the store, in a JVM that is starting. */
  private static final long ANSWER_MILLISECONDS = 5000;

  private static final JoinMastershipClaimOp CLAIM = new JoinMastershipClaimOp();
  private static final SplitBrainMergeValidationOp MERGE = new SplitBrainMergeValidationOp();

  /** What an introduction has shown of the other cluster. */
  enum Verdict {
    SAME_STORE,
    /** Also if a store cannot be read, or a registration has not been written yet. */
    OTHER_STORE,
    /** None of its members has a directory, as with front ends. */
    NO_STORE,
    /** It has a store, and this cluster has none. */
    BACK_END,
    /** It is plain Hazelcast, or a front end that does not expect this member. */
    UNIDENTIFIED,
    UNREACHABLE
  }

  private final Node node;
  private final Optional<MemberDirectory> directory;

  Introductions(Node node, Optional<MemberDirectory> directory) {
    this.node = node;
    this.directory = directory;
  }

  /** Lets the other members see whether this one has a directory. */
  static void announce(Config config, Optional<MemberDirectory> directory) {
    config
        .getMemberAttributeConfig()
        .setAttribute(REGISTRATION, directory.map(MemberDirectory::id).orElse(NONE));
  }

  /** Whether any member of this cluster has a directory. */
  boolean hasStore() {
    return registration().isPresent();
  }

  private Optional<String> registration() {
    return directory
        .map(MemberDirectory::id)
        .or(() -> registeredMember().map(member -> member.getAttribute(REGISTRATION)));
  }

  private Optional<Member> registeredMember() {
    return node.getClusterService().getMembers().stream()
        .filter(member -> isIdentified(member) && !member.getAttribute(REGISTRATION).equals(NONE))
        .findFirst();
  }

  private static boolean isIdentified(Member member) {
    return member.getAttribute(REGISTRATION) != null;
  }

  /** A cluster with unidentified data members may have a store of which this member is unaware. */
  private boolean knowsOwnCluster() {
    return hasStore()
        || node.getClusterService().getMembers().stream()
            .allMatch(member -> member.isLiteMember() || isIdentified(member));
  }

  /**
   * Introduces this cluster to the member at that address. The result never fails.
   *
   * @param onMaster receives the id of a back end's master
   */
  CompletableFuture<Verdict> introduce(Address other, Consumer<String> onMaster) {
    if (!knowsOwnCluster()) {
      return completedFuture(Verdict.UNIDENTIFIED);
    }
    return ask(other, registration().orElse(NONE))
        .thenCompose(answer -> judge(answer, onMaster))
        .exceptionally(unanswered -> Verdict.UNREACHABLE)
        .completeOnTimeout(Verdict.UNREACHABLE, ANSWER_MILLISECONDS, MILLISECONDS);
  }

  private CompletableFuture<Verdict> judge(Object answer, Consumer<String> onMaster) {
    if (!(answer instanceof String theirs)) {
      return completedFuture(Verdict.UNIDENTIFIED);
    } else if (theirs.equals(NONE)) {
      return completedFuture(Verdict.NO_STORE);
    } else if (theirs.startsWith(MASTER)) {
      onMaster.accept(theirs.substring(MASTER.length()));
      return completedFuture(Verdict.BACK_END);
    } else if (!theirs.startsWith(LISTED)) {
      return completedFuture(Verdict.OTHER_STORE);
    }
    return answer(theirs.substring(LISTED.length()))
        .thenApply(ours -> ours.startsWith(LISTED) ? Verdict.SAME_STORE : Verdict.OTHER_STORE);
  }

  private CompletableFuture<Object> ask(Address member, String registration) {
    CompletableFuture<Object> answer = new CompletableFuture<>();
    var unused =
        node.getNodeEngine()
            .getOperationService()
            .createInvocationBuilder(QUESTION + registration, new JoinMastershipClaimOp(), member)
            .setTryCount(1)
            .invoke()
            .handle(
                (value, failure) ->
                    failure == null
                        ? answer.complete(value)
                        : answer.completeExceptionally(failure));
    return answer;
  }

  /** Says whether the store of this cluster lists that registration. */
  private CompletableFuture<String> answer(String registration) {
    if (directory.isEmpty()) {
      return registeredMember()
          .map(member -> ask(member.getAddress(), registration).thenApply(String::valueOf))
          .orElse(completedFuture(NONE));
    }
    if (registration.equals(NONE)) {
      // The oldest member is the master, and there is none during a merge.
      Optional<Member> master = node.getClusterService().getMembers().stream().findFirst();
      return completedFuture(MASTER + master.map(one -> one.getUuid().toString()).orElse(""));
    }
    MemberDirectory store = directory.get();
    CompletableFuture<Void> current =
        store.lists(registration) ? completedFuture(null) : store.refresh();
    return current.thenApply(read -> (store.lists(registration) ? LISTED : UNLISTED) + store.id());
  }

  /** Returns what passes the packets of a connection to Hazelcast, except those it answers. */
  Consumer<Packet> receiver(ServerConnection connection) {
    return new Receiver(connection);
  }

  /**
   * Answers introductions. Whoever has introduced itself decides for itself whether to merge. Any
   * other cluster is offered a merge only if the {@link MemberSearch} expects it.
   */
  private final class Receiver implements Consumer<Packet> {

    private final ServerConnection connection;
    private final Consumer<Packet> hazelcast = node.getNodeEngine().getPacketDispatcher();
    private volatile boolean introduced;

    Receiver(ServerConnection connection) {
      this.connection = connection;
    }

    @Override
    public void accept(Packet packet) {
      try {
        if (!packet.isUrgent()
            || packet.getPacketType() != Packet.Type.OPERATION
            || !intercept(node.getSerializationService().createObjectDataInput(packet))) {
          hazelcast.accept(packet);
        }
      } catch (IOException malformed) {
        throw new UncheckedIOException(malformed);
      }
    }

    /** An operation of Hazelcast begins with a flag, the id of its factory, and its own id. */
    private boolean intercept(ObjectDataInput in) throws IOException {
      if (!in.readBoolean() || in.readInt() != CLAIM.getFactoryId()) {
        return false;
      }
      int type = in.readInt();
      return type == CLAIM.getClassId()
          ? answerQuestion(in)
          : type == MERGE.getClassId() && refuseMerge(in);
    }

    private boolean answerQuestion(ObjectDataInput in) throws IOException {
      Operation claim = new JoinMastershipClaimOp();
      claim.readData(in);
      String service = String.valueOf(claim.getServiceName());
      if (!service.startsWith(QUESTION) || !knowsOwnCluster()) {
        return false;
      }
      String asker = service.substring(QUESTION.length());
      if (!asker.equals(NONE)
          && !hasStore()
          && !(node.getJoiner() instanceof MemberSearch search && search.isExpected(connection))) {
        return false;
      }
      introduced = true;
      var unused =
          answer(asker)
              .exceptionally(unanswered -> UNLISTED)
              .thenAccept(text -> reply(claim, Optional.of(text)));
      return true;
    }

    private boolean refuseMerge(ObjectDataInput in) throws IOException {
      if (introduced
          || !node.getClusterService().isMaster()
          || !hasStore()
          || !(node.getJoiner() instanceof MemberSearch search)) {
        return false;
      }
      MergeRequest request = new MergeRequest();
      request.readData(in);
      boolean isRefused = !search.acceptsUnidentified(connection, request.cluster);
      if (isRefused) {
        reply(request, Optional.empty());
      }
      return isRefused;
    }

    private void reply(Operation request, Optional<String> value) {
      NormalResponse response =
          new NormalResponse(value.orElse(null), request.getCallId(), 0, true);
      connection.write(
          new Packet(node.getSerializationService().toBytes(response))
              .setPacketType(Packet.Type.OPERATION)
              .raiseFlags(Packet.FLAG_OP_RESPONSE | Packet.FLAG_URGENT));
    }
  }

  /** Reads the description of the other cluster, which Hazelcast's operation keeps private. */
  private static final class MergeRequest extends SplitBrainMergeValidationOp {

    private SplitBrainJoinMessage cluster;

    @Override
    protected void readInternal(ObjectDataInput in) throws IOException {
      cluster = in.readObject();
    }
  }
}
