package dev.vertxmesh;

import dev.vertxmesh.CallMonitor.Observation;
import dev.vertxmesh.application.client.typed.DeclaredExceptions;
import dev.vertxmesh.application.client.typed.Peer;
import dev.vertxmesh.application.client.typed.TypedInterface;
import dev.vertxmesh.application.client.typed.TypedInterface.Operation;
import dev.vertxmesh.model.GuardedThrowables;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.platform.LocalMessage;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.FailureDetails;
import dev.vertxmesh.protocol.JsonText;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.RemoteFailure;
import dev.vertxmesh.protocol.ServedCall;
import dev.vertxmesh.runtime.AgentMetrics.CallOutcome;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** The serving side of typed calls: turns each message of an inbox into a call of a method. */
final class TypedConsumer implements Handler<Message<Object>> {

  private static final int BAD_ARGUMENTS = 400;
  private static final int FAILED = 500;
  private static final int UNKNOWN_METHOD = 501;

  /** The failure of a call whose result cannot travel. A proxy recognizes it by its class. */
  static final class UnsendableResult extends RuntimeException {

    private static final long serialVersionUID = 1L;

    UnsendableResult(String problem) {
      super(problem);
    }
  }

  private final TypedInterface methods;
  private final DeclaredExceptions exceptions;
  private final Object target;

  /** Empty for a verticle that a test has deployed without a mesh. */
  private final Optional<Caller> actor;

  private final Optional<CallMonitor> monitor;

  TypedConsumer(Context context, Class<?> type, Object target) {
    this.methods = TypedInterface.of(type);
    this.exceptions = DeclaredExceptions.of(type);
    this.target = target;
    this.actor = Caller.of(context);
    this.monitor = actor.flatMap(own -> CallMonitor.of(context, own));
  }

  @Override
  public void handle(Message<Object> message) {
    String action = message.headers().get(Headers.ACTION);
    String name = action == null ? message.headers().get(Headers.METHOD) : action;
    Operation operation = methods.find(name);
    if (operation == null) {
      reject(message, UNKNOWN_METHOD, methods.describeUnknown(name));
    } else {
      JsonText stored = message instanceof ServedCall call ? call.storedArguments() : null;
      if (stored != null) {
        new Call(message, operation, Peer.PROXY).run(stored);
      } else {
        new Call(message, operation, action == null ? Peer.JSON : Peers.senderOf(message))
            .run(Envelope.argumentsOf(message));
      }
    }
  }

  /** The sender of a cast has its confirmation already, so only the log can show the problem. */
  private void reject(Message<Object> message, int code, String problem) {
    if (!LocalMessage.expectsReply(message)) {
      actor.ifPresent(
          own -> own.reportFailedCall("its interface", new IllegalArgumentException(problem)));
    }
    message.fail(code, problem);
  }

  private Secrets secrets() {
    return actor.map(Caller::secrets).orElse(Secrets.NONE);
  }

  /** The exception that a further call or a stage has wrapped, or else {@code failure}. */
  private static Throwable unwrap(Throwable failure) {
    Throwable outer = withoutStage(failure);
    return outer instanceof MeshException && outer.getCause() != null ? outer.getCause() : outer;
  }

  private static Throwable withoutStage(Throwable failure) {
    boolean wraps = failure instanceof CompletionException || failure instanceof ExecutionException;
    return wraps && failure.getCause() != null ? failure.getCause() : failure;
  }

  /** Whether a method has thrown the failure of a call for which it has waited. */
  private static boolean isOfFurtherCall(Throwable thrown) {
    Throwable failure = withoutStage(thrown);
    return !Context.isOnEventLoopThread()
        && (failure instanceof MeshException || failure instanceof ReplyException);
  }

  /** The code that the verticle has chosen or is passing on, if any. */
  private static int codeOf(Throwable failure) {
    if (failure instanceof ReplyException refusal) {
      return refusal.failureCode();
    }
    return withoutStage(failure) instanceof MeshException further
        ? further.code()
        : Outcome.NO_CODE;
  }

  /** One call, from its arguments to its reply. */
  private final class Call implements Completable<Object> {

    private final Message<Object> message;
    private final Operation operation;
    private final Peer caller;
    private final Observation observation;

    Call(Message<Object> message, Operation operation, Peer caller) {
      this.message = message;
      this.operation = operation;
      this.caller = caller;
      this.observation =
          monitor.isPresent() ? monitor.get().begin(operation, message) : Observation.NONE;
    }

    void run(Object body) {
      Object[] arguments;
      try {
        arguments = operation.decodeArguments(body, caller);
      } catch (IllegalArgumentException quoting) {
        // The cause of a stored call is kept, and shown to operators.
        boolean isStored = message instanceof ServedCall call && call.storedArguments() != null;
        IllegalArgumentException refused = isStored ? operation.withoutValues(quoting) : quoting;
        observation.end(CallOutcome.REFUSED, refused);
        reject(message, BAD_ARGUMENTS, refused.getMessage());
        return;
      }
      Future<?> result = invoke(arguments);
      Envelope.countUntil(message, result);
      result.onComplete(this);
    }

    private Future<?> invoke(Object[] arguments) {
      Object result;
      try {
        result = operation.method().invoke(target, arguments);
      } catch (InvocationTargetException wrapped) {
        Throwable thrown = wrapped.getCause();
        if (exceptions.declares(operation.method(), thrown) || isOfFurtherCall(thrown)) {
          return Future.failedFuture(thrown);
        }
        throw escape(thrown);
      } catch (IllegalAccessException checkedBefore) {
        throw new LinkageError(operation + " is not accessible", checkedBefore);
      }
      if (result == null) {
        throw escape(
            new NullPointerException(operation + " has returned null instead of a Future"));
      }
      return (Future<?>) result;
    }

    /** Lets an exception of the method escape, as from any other handler of the verticle. */
    private RuntimeException escape(Throwable thrown) {
      boolean printable = GuardedThrowables.isPrintable(thrown);
      if (printable) {
        explain(unwrap(thrown), secrets());
      }
      observation.end(CallOutcome.FAILED, printable ? thrown : null);
      if (thrown instanceof Error error) {
        throw error;
      }
      return thrown instanceof RuntimeException unchecked
          ? unchecked
          : new UndeclaredThrowableException(thrown, thrown.toString());
    }

    @Override
    public void complete(Object result, Throwable failure) {
      if (failure != null) {
        refuse(failure);
        return;
      }
      Object reply;
      try {
        reply = Envelope.replyFor(message, operation.encodeResult(result, caller));
      } catch (IllegalArgumentException refused) {
        refuse(new UnsendableResult(refused.getMessage()));
        return;
      }
      if (observation != Observation.NONE) {
        (message instanceof ServedCall call ? call.stored() : Future.succeededFuture())
            .onComplete(
                stored -> observation.end(CallOutcome.SUCCEEDED, null),
                unstored -> observation.end(CallOutcome.FAILED, unstored));
      }
      message.reply(reply);
    }

    private void refuse(Throwable failure) {
      String text = Objects.requireNonNullElseGet(failure.getMessage(), failure::toString);
      Throwable cause = unwrap(failure);
      int code = codeOf(failure);
      boolean declared = exceptions.declares(operation.method(), cause);
      if (code == Outcome.NO_CODE && !declared) {
        actor.ifPresent(own -> own.reportFailedCall(operation.toString(), failure));
      }
      Secrets secrets = secrets();
      explain(cause, secrets);
      boolean intended = declared || (code != Outcome.NO_CODE && code != FAILED);
      observation.end(intended ? CallOutcome.REFUSED : CallOutcome.FAILED, cause);
      // A ReplyException keeps even the -1 of a timeout.
      message.fail(
          code != Outcome.NO_CODE || failure instanceof ReplyException ? code : FAILED,
          secrets.mask(text));
    }

    private void explain(Throwable cause, Secrets secrets) {
      Envelope.explain(
          message,
          new FailureDetails(
              RemoteFailure.describe(cause, secrets),
              caller == Peer.PROXY
                  ? exceptions.encode(operation.method(), cause, secrets)
                  : Optional.empty()));
    }
  }
}
